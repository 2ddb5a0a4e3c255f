using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Commands;
using Pipeline.Embedded.Cli;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Cli;

namespace Pipeline.Tests.Commands;

/// <summary>Array jobs from the command line to the files and rows, with real programs.</summary>
public sealed partial class ArrayJobTests : IClassFixture<CommandApp>, IDisposable
{
    private readonly CommandBed _bed;

    public ArrayJobTests(CommandApp app)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The programs are Linux's shell and tools.");
        _bed = new CommandBed(app.App);
    }

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Exec_FilesOfAnyName_AreArgumentsAndNeverCode()
    {
        string[] names = ["plain", "two words", "$(touch x); 'a\" {task}", "-rf", "größe*", new('n', 200)];
        foreach (var name in names)
            _bed.Write($"{name}.txt", name);
        _bed.Write(".hidden.txt", "secret");
        _bed.Write("copy", "#!/bin/sh\ncat \"$1\" \"$2\" > \"out/$3\"; ls -A | wc -l");
        _bed.Write("suffix.cfg", "!");

        var run = await _bed.RunAsync("exec", "--each", "*.txt", "--artifact", "out/*", "--", "./copy", "{file}", "suffix.cfg", "{stem}");

        Assert.Equal(names.Order(), Directory.GetFiles(_bed["out"]).Select(Path.GetFileName).Order());
        Assert.All(names, name => Assert.Equal($"{name}!", _bed.Read($"out/{name}")));
        Assert.Equal(string.Concat(names.Select(_ => "4\n")), run.Out);
    }

    [Fact]
    public async Task Exec_TasksThatWriteOnePath_GetAFolderEach_AndAnUnchangedCopyOfSharedFiles()
    {
        _bed.Write("shared.txt", "start");

        await _bed.RunAsync("exec", "--each-value", "a=1,2", "--each-value", "b=x,y", "--parallel", "1", "--file", "shared.txt",
            "--artifact", "*.txt", "--", "sh", "-c", "printf {a}{b}{other} >> shared.txt");

        Assert.Equal(["start1x{other}", "start1y{other}", "start2x{other}", "start2y{other}"],
            Enumerable.Range(0, 4).Select(task => _bed.Read($"task-{task}/shared.txt")));
        Assert.Equal("start", _bed.Read("shared.txt"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Run_TheSample_CommitsItsRows_AndAStepAfterItReadsThem()
    {
        var sample = Path.Combine(Repository.Root, "samples/programs/words.json");
        _bed.Write("flow.json", $$"""
            { "kind": "workflow", "name": "flow", "steps": { "count": { "file": "{{sample}}" },
              "top": { "query": "select word from word_counts group by word order by sum(occurrences) desc limit 1",
                       "output": { "dataset": "top" } } } }
            """);

        await _bed.RunAsync("run", "flow.json");
        await _bed.RunAsync("run", sample);

        Assert.Equal(["the"], await _bed.RowsAsync("query", "from top"));
        Assert.Equal(["harbour,3"], await _bed.RowsAsync("query", "select text, occurrences from word_counts where word = 'tide'"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Exec_RowsIntoADataset_FollowItsModeAndTypes()
    {
        Assert.Equal(0, (await ExecAsync("fail", "007", "12")).ExitCode);
        Assert.Contains("already has data", (await ExecAsync("fail", "1", "2")).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await ExecAsync("append", "010", "13")).ExitCode);
        Assert.Equal(["0,007", "0,010", "1,12", "1,13"], await _bed.RowsAsync("query", "select part, code from codes order by all"));

        Assert.Equal(0, (await ExecAsync("replace", "5", "6")).ExitCode);
        Assert.Equal(["0,5", "1,6"], await _bed.RowsAsync("query", "select part, code from codes order by all"));
        var none = await _bed.TryAsync("exec", "--rows", "*.csv", "--into", "codes", "--mode", "replace", "--", "true");
        Assert.Contains("No task has written a file", none.Error, StringComparison.Ordinal);

        Task<CliRun> ExecAsync(string mode, params string[] codes) => _bed.TryAsync(
            "exec", "--each-value", $"code={string.Join(',', codes)}", "--rows", "**/*.csv", "--into", "codes", "--mode", mode,
            "--", "sh", "-c", "mkdir part={task}; printf 'name,code\\nx,{code}\\n' > part={task}/rows.csv");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Exec_ALocalSweep_NamesTheVariablesThatItLeavesOut()
    {
        var run = await CliRun.OfAsync(
            environment => environment with { WorkingFolder = _bed["."], VariableNames = () => ["PATH", "RATE", "SEED", "TERM"] },
            ["exec", "--root", _bed["root"], "--each-value", "n=1,2", "--env", "RATE=1", "--", "true"]);

        Assert.Equal(ExitCode.Ok, run.ExitCode);
        Assert.Contains("--in-place: SEED\n", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exec_ThatCopiesATable_KeepsItsTypes()
    {
        await _bed.RunAsync("query", "create table typed as select timestamp '2020-01-01' a, time '10:00' b, uuid() c, interval 1 month d");

        await _bed.RunAsync("exec", "--table", "typed", "--rows", "o.parquet", "--into", "copied", "--", "sh", "-c", "cp t*/*/* o.parquet");

        Assert.Equal(["TIMESTAMP,TIME,UUID,INTERVAL"], await _bed.RowsAsync("query", "select typeof(columns(*)) from copied"));
    }

    [Fact]
    public async Task Exec_OfAScriptWithAModule_ReturnsNoCachesAndNamesTheOptionThatSendsIt()
    {
        _bed.Write("model.py", "");

        await _bed.RunAsync("exec", "--count", "2", "--", "sh", "-c", "mkdir __pycache__; cp model.py __pycache__");
        var named = await _bed.TryAsync("exec", "--artifact", "out", "--", "sh", "-c", "cp mod*.py out");

        Assert.Empty(Directory.GetDirectories(_bed["."]));
        Assert.Contains("--file NAME", named.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exec_WhoseCommitFails_KeepsTheRowsForDownload()
    {
        await _bed.RunAsync("query", "create table positive (name text, n bigint check (n > 0))");

        var run = await _bed.TryAsync("exec", "--each-value", "n=0,7", "--rows", "out/{n}.csv", "--into", "positive", "--mode", "append",
            "--", "sh", "-c", "mkdir -p out; printf 'name,n\\nx,{n}\\n' > out/{n}.csv");

        Assert.Equal(ExitCode.JobFailed, run.ExitCode);
        await _bed.RunAsync("upload", "out", "rescued");
        Assert.Equal(["x,0", "x,7"], await _bed.RowsAsync("query", "select name, n from rescued order by n"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Exec_EachPartitionOfAChangedTable_SeesItsCurrentRowsAndColumns()
    {
        await _bed.RunAsync("query", "create table sales partitioned by (shop) as select i % 3 as shop, i as id from range(30) r(i)");
        await _bed.RunAsync("query", "delete from sales where id < 6");
        await _bed.RunAsync("query", "alter table sales add column note varchar");
        await _bed.RunAsync("query", "insert into sales (shop, id, note) values (1, 100, 'new')");

        await _bed.RunAsync("exec", "--each-partition", "sales", "--artifact", "seen", "--", "cp", "-r", "{partition}", "seen");

        using var duck = new Storage.DuckDb();
        var files = Directory.GetFiles(_bed["."], "*.parquet", SearchOption.AllDirectories);
        Assert.All(files, file =>
            Assert.Equal("id note", (string)duck.Value($"select string_agg(column_name, ' ') from (describe from '{file}')")!));
        Assert.Equal(["8", "9", "8"],
            Enumerable.Range(0, 3).Select(t => (string)duck.Value($"select count(*)::varchar from '{_bed[$"task-{t}"]}/seen/*.parquet'")!));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Restart_AfterAFailedTask_RunsOnlyTheRest_AndCommitsEveryRowOnce()
    {
        var (broken, runs) = (_bed[_bed.Write("broken", "")], _bed["runs"]);
        var failed = await _bed.TryAsync("exec", "--count", "6", "--parallel", "1", "--retries", "1", "--stdout", "{task}.csv",
            "--rows", "*.csv", "--into", "numbers", "--", "sh", "-c",
            $"echo {{task}} >> {runs}; if [ {{task}} = 3 -a -e {broken} ]; then echo no such gene >&2; exit 7; fi; "
            + "printf 'n\\n{task}\\n'");
        Assert.Equal(ExitCode.JobFailed, failed.ExitCode);
        Assert.Matches(@"1 of 6 tasks failed, and 3 completed. The program exited with code 7.\s+no such gene", failed.Error);
        Assert.NotEqual(0, (await _bed.TryAsync("datasets", "numbers")).ExitCode);

        File.Delete(broken);
        var first = RestartedId().Match(failed.Error).Groups[1].Value;
        var id = (await _bed.RowsAsync("restart", first, "--wait"))[0].Split(',')[0];
        await _bed.RunAsync("jobs", "delete", first);

        Assert.Equal("0 1 2 3 3 3 4 5", string.Join(' ', File.ReadAllLines(runs)));
        Assert.Equal(["0", "1", "2", "3", "4", "5"], await _bed.RowsAsync("query", "select n from numbers order by n"));
        Assert.Equal(3, (await _bed.RowsAsync("result", id)).Count(row => row.Contains(",Reused,", StringComparison.Ordinal)));
        await _bed.RunAsync("result", id, "--files", "saved");
        Assert.All(Enumerable.Range(0, 6), task => Assert.Equal($"n\n{task}\n", _bed.Read($"saved/{task}.csv")));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("0.2", "test {task} != 4 -a {task} != 9", ExitCode.Ok, "2 of 10 tasks failed")]
    [InlineData("0.3", "test {task} -ge 3", ExitCode.Ok, "3 of 10 tasks failed")]
    [InlineData("0.19", "test {task} != 4 -a {task} != 9", ExitCode.JobFailed, "2 of 10 tasks failed")]
    [InlineData("1", "false", ExitCode.JobFailed, "10 of 10 tasks failed")]
    [InlineData("0", "ln -s /etc/hostname out.txt", ExitCode.JobFailed, "leads out of the working folder")]
    [InlineData("0", "mkfifo {task}.txt", ExitCode.Ok, "Saved 10 files")]
    public async Task Exec_TasksThatFail_FailTheJobUnlessTolerated(string fraction, string script, int exitCode, string says)
    {
        var run = await _bed.TryAsync("exec", "--count", "10", "--tolerate", fraction, "--artifact", "*.txt", "--", "sh", "-c", script);

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(says, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("5s", "wait", ExitCode.JobFailed)]
    [InlineData("1h", "true", ExitCode.Ok)]
    public async Task Exec_AtItsEndOrTimeout_LeavesNoProcess(string timeout, string then, int exitCode)
    {
        var run = await _bed.TryAsync("exec", "--timeout", timeout, "--", "sh", "-c",
            $"sleep 600 & echo $!; setsid sleep 600 & echo $!; setsid sleep 600 > /dev/null 2>&1 & echo $!; {then}");

        Assert.Equal(exitCode, run.ExitCode);
        var ids = run.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(3, ids.Length);
        await Poll.UntilAsync(() => Task.FromResult(ids.Count(id => Posix.Access($"/proc/{id}/exe", 0) == 0)), alive => alive == 0);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Cancel_ARunningTask_KillsIt_AndItsOutputWasLive()
    {
        _bed.Write("wait.json", """{ "kind": "command", "name": "wait", "command": ["sh", "-c", "echo process $$; exec sleep 600"] }""");
        var id = (await _bed.RunAsync("submit", "wait.json")).Out.Trim();
        var line = await Poll.UntilAsync(async () => Regex.Match((await _bed.RunAsync("logs", id)).Out, @"process (\d+)").Groups[1].Value,
            process => process.Length > 0);

        await _bed.RunAsync("cancel", id);

        await Poll.UntilAsync(() => Task.FromResult(Posix.Access($"/proc/{line}/exe", 0)), found => found != 0);
    }

    [Fact]
    public async Task Exec_TheProgram_GetsNoVariableOfTheApp()
    {
        var run = await _bed.RunAsync("exec", "--env", "OWN=a=b", "--require", "BIG", "--", "env");

        var names = run.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('=')[0]);
        string[] inherited = ["PATH", "HOME", "LANG", "LC_ALL", "TZ", "TMPDIR", "LD_LIBRARY_PATH", "CUDA_VISIBLE_DEVICES"];
        Assert.Equal(["OWN", ProcessScope.Variable, "PYTHONUNBUFFERED"], names.Except(inherited).Order(StringComparer.Ordinal));
        Assert.Contains("OWN=a=b\n", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exec_MoreLinesThanTheLogBuffers_ShowsAllInOrder()
    {
        var run = await _bed.RunAsync("exec", "--", "seq", "25000");

        Assert.Equal(string.Concat(Enumerable.Range(1, 25_000).Select(n => n.ToString(CultureInfo.InvariantCulture) + "\n")), run.Out);
    }

    [Theory]
    [InlineData("--each nothing/* -- true", "No file matches 'nothing/*'")]
    [InlineData("--each ../* -- true", "without '..'")]
    [InlineData("--each a.txt b.txt -- true", "put globs in quotes")]
    [InlineData("-- no-such-program", "is not installed")]
    [InlineData("-- ./missing", "No file matches 'missing'")]
    [InlineData("--count 100000 --each-value a=1,2 -- true", "the limit is 100,000")]
    [InlineData("--require gpu -- true", "lacks the labels gpu")]
    [InlineData("--ranks 2 -- true", "--mpi or --torch")]
    [InlineData("--ranks 2 --mpi --hosts 2 -- true", "no cluster")]
    [InlineData("--ranks 2 --mpi --count 2 -- true", "applies to array jobs")]
    [InlineData("--table nowhere --model nobody -- true", "no dataset 'nowhere'")]
    public async Task Exec_WhatCannotRun_SaysWhy(string arguments, string says)
    {
        var run = await _bed.TryAsync(["exec", .. arguments.Split(' ')]);

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(says, run.Error, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"pipeline restart (\S+)")]
    private static partial Regex RestartedId();
}
