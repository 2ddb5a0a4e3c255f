using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Commands;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Programs;
using Pipeline.Storage;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>What travels to a staged job and back, and what the user is told.</summary>
public sealed partial class StagedFilesTests : IClassFixture<CommandApp>, IDisposable
{
    private readonly CommandBed _bed;
    private readonly IObjectStore _store;
    private readonly TemporaryFolder _outside = new();

    public StagedFilesTests(CommandApp app)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The programs are Linux's shell and tools.");
        _bed = new CommandBed(app.App);
        _store = app.App.Host.Services.GetRequiredService<IObjectStore>();
    }

    public void Dispose()
    {
        _bed.Dispose();
        _outside.Dispose();
    }

    [Fact]
    public async Task Folder_TravelsWithoutWhatIsIgnored_WhichIsNeverOverwritten()
    {
        _bed.Write(IgnoreFile.Name, "# logs\r\n*.l[a-z]g \r\n!keep.log\r\n\r\ncache/\r\n");
        foreach (var file in (string[])["run.log", "keep.log", ".hidden/.x.log", "cache/big", ".git/config", ".pipeline/keys"])
            _bed.Write(file, "old");

        var run = await _bed.RunAsync("exec", "--", "sh", "-c", "find . -type f | LC_ALL=C sort; printf new >> run.log; ln -s / root");

        Assert.Equal("./.pipelineignore\n./keep.log\n", run.Out);
        Assert.Contains("Not sent: run.log, cache/, .git/, .hidden/.x.log", run.ErrorLines);
        Assert.Contains("Written, but not returned: root", run.ErrorLines);
        Assert.Equal(("new", "old"), (_bed.Read("run.log"), _bed.Read("run.log.~1~")));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Folder_AboveTheLimit_StaysBehind_AndANamedFileIsStoredOnce()
    {
        await using (var huge = File.Create(_bed["huge"]))
            huge.SetLength(FileSelection.MaxBytes + 1);
        _bed.Write("deck", new string('x', Manifest.ChunkBytes) + "end");

        var first = await _bed.RunAsync("exec", "--", "tail", "-c", "4", "deck");
        File.Move(_bed["deck"], _bed["renamed"]);
        var second = await _bed.RunAsync("exec", "--", "ls", "renamed");

        Assert.Equal("xend", first.Out);
        Assert.Matches("Warning: only the named files are sent.*\nNot sent: huge", first.Error);
        Assert.Contains($", {ByteSize.Format(0)} new): renamed", second.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Outputs_ThatAreMissingOrUnnamed_AreReported_AndAnInputMayBeOne()
    {
        _bed.Write("rows", "1");
        _bed.Write("deck", "");

        var run = await _bed.RunAsync(
            "exec", "--artifact", "rows", "--artifact", "a.bin", "--", "sh", "-c", "echo 2 >> $0; : > a.pt", "rows");
        var required = await _bed.TryAsync("exec", "--require-artifact", "out-{task}", "--", "true");

        Assert.Equal("12\n", _bed.Read("rows"));
        Assert.Contains("Not sent: deck", run.ErrorLines);
        Assert.Contains("Written, but not returned: a.pt", run.ErrorLines);
        Assert.Contains("Warning: the program wrote no output 'a.bin'.", run.ErrorLines);
        Assert.Equal(ExitCode.JobFailed, required.ExitCode);
        Assert.Contains("required output 'out-0'", required.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Placeholders_NameTheFilesAndOutputsOfEachTask()
    {
        foreach (var name in (string[])["a_R1", "a_R2", "b_R1", "b_R2"])
            _bed.Write($"reads/{name}.fq.gz", $"{name} ");

        await _bed.RunAsync("exec", "--each", "reads/*_R1.fq.gz", "--file", "{file.dir}/{file.match}_R2.fq.gz",
            "--artifact", "out/{file.match}/both",
            "--", "sh", "-c", "name=both; (cat reads/*; printf {{name}}) > out/{file.match}/${name}");

        Assert.Equal(("a_R1 a_R2 {a_R1.fq.gz}", "b_R1 b_R2 {b_R1.fq.gz}"), (_bed.Read("out/a/both"), _bed.Read("out/b/both")));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Output_OfParallelTasks_IsNotInterleaved()
    {
        var run = await _bed.RunAsync("exec", "--count", "3", "--", "sh", "-c", "printf '<{task}'; sleep 0.4; printf '{task}>'");

        Assert.Matches(@"^(<(\d)\2>){3}$", run.Out);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("exit 1", ExitCode.JobFailed)]
    [InlineData(": > $0; sleep 600", ExitCode.Interrupted)]
    public async Task Job_ThatDoesNotComplete_StillGivesItsFiles(string end, int exitCode)
    {
        using var interrupt = new CancellationTokenSource();
        _bed.Interrupted = interrupt.Token;
        var running = _bed.TryAsync("exec", "--count", "3", "--parallel", "1", "--artifact", "out/*", "--", "sh", "-c",
            $"printf done > out/{{task}}; test {{task}} != 2 && exit; printf why > tool.log; {end}", _outside["started"]);
        await Poll.UntilAsync(() => Task.FromResult(running.IsCompleted || File.Exists(_outside["started"])), isDue => isDue);
        await interrupt.CancelAsync();
        var run = await running;
        _bed.Interrupted = default;

        await _bed.RunAsync("result", JobId().Match(run.Error).Value, "--files", "all");

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Equal(["0", "1"], Directory.GetFiles(_bed["out"]).Select(Path.GetFileName).Order());
        Assert.Equal(("done", "why"), (_bed.Read("all/out/1"), _bed.Read("all/failed-task-2/tool.log")));
    }

    [Fact]
    public async Task Model_OfImages_GetsThePreprocessingOfAnImport()
    {
        File.Copy(Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Training", "Imported", "convolution.onnx"), _bed["a.onnx"]);
        string[] options = ["--resize", "9", "--mean", "imagenet", "--std", "0.2,0.3,0.4", "--classes", "a,b,c"];

        await _bed.RunAsync(["exec", "--onnx", "m.onnx", "--into", "photos", .. options, "--", "cp", "a.onnx", "m.onnx"]);

        var data = JsonNode.Parse(await _store.ReadAllAsync("models", "photos/1/model.json", default))!["data"]!;
        Assert.Equal(
            """{"exif":true,"resize":9,"mean":[0.485,0.456,0.406],"std":[0.2,0.3,0.4]}""", data["image"]!["preprocessing"]!.ToJsonString());
        Assert.Equal("""["a","b","c"]""", data["label"]!["classes"]!.ToJsonString());
    }

    [Fact]
    public async Task Model_ThatIsRejected_ComesBackWithItsWeights()
    {
        var run = await _bed.TryAsync("exec", "--onnx", "m.onnx", "--into", "m", "--", "sh", "-c", "echo x > m.onnx; echo w > m.onnx.data");

        Assert.Equal(ExitCode.JobFailed, run.ExitCode);
        Assert.Equal("w\n", _bed.Read("m.onnx.data"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Resume_RunsTheTasksWhoseProgramOrInputsHaveChanged()
    {
        Assert.SkipUnless(ReadSet.IsTracked, "The temporary folder has no access times.");
        await File.WriteAllTextAsync(_outside["tool"], $"#!/bin/sh\nprintf $1 >> {_outside["ran"]}; cat in/$1 $1.deck > $1.out");
        LocalFiles.SetMetadata(_outside["tool"], LocalFiles.Permissions, DateTime.UnixEpoch);
        foreach (var file in (string[])["in/a", "in/b", "in/c", "a.deck", "b.deck", "c.deck"])
            _bed.Write(file, "1");
        Assert.Equal("abc", await ResumeAsync());

        _bed.Write("in/a", "2");
        _bed.Write("b.deck", "2");
        _bed.Write("in/c", "1");
        File.Delete(_bed["c.out"]);
        Assert.Equal("ab", await ResumeAsync());
        Assert.Equal("211211", _bed.Read("a.out") + _bed.Read("b.out") + _bed.Read("c.out"));

        await File.AppendAllTextAsync(_outside["tool"], "\n");
        Assert.Equal("abc", await ResumeAsync());

        async Task<string> ResumeAsync()
        {
            await File.WriteAllTextAsync(_outside["ran"], "");
            await _bed.RunAsync("exec", "--resume", "--each", "in/*", "--parallel", "1", "--", _outside["tool"], "{name}");
            return await File.ReadAllTextAsync(_outside["ran"]);
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Step_ReadsTheFilesOfEarlierSteps_AndARestartRunsOnlyWhatHasChanged()
    {
        foreach (var name in (string[])["in/a", "in/b", "mid/a.up", "mid/gone.up"])
            _bed.Write(name, name);
        _bed.Write("flow.json", $$"""
            { "kind": "workflow", "name": "files", "id": "files", "steps": {
              "up": { "kind": "command", "command": ["sed", "s/in/IN/", "{file}"], "each": { "file": "in/*" }, "stdout": "mid/{name}.up" },
              "copy": { "kind": "command", "after": ["up"], "each": { "file": "mid/*.up" }, "artifacts": ["out/{stem}"], "parallel": 1,
                        "command": ["sh", "-c", "to=out/{stem}; cp {file} ${to}; printf {stem} >> {{_outside["ran"]}}"] },
              "join": { "kind": "command", "after": ["copy"], "command": ["sh", "-c", "cat out/*"], "stdout": "all" } } }
            """);

        var run = await _bed.RunAsync("run", "flow.json");
        _bed.Write("in/b", "in!");
        var id = (await _bed.RowsAsync("restart", "files", "flow.json", "--wait"))[0].Split(',')[0];
        await _bed.RunAsync("result", id, "--files", "saved");

        Assert.Contains("mid/gone.up", run.ErrorLines.Single(line => line.StartsWith("copy: Local", StringComparison.Ordinal)));
        Assert.Equal("IN/aIN!", _bed.Read("saved/all"));
        Assert.Equal("abb", await File.ReadAllTextAsync(_outside["ran"]));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Gang_AfterARestart_HasItsEarlierOutputs_AndStartsFromALocalCheckpointFile()
    {
        // The launcher of one rank.
        await File.WriteAllTextAsync(_outside["mpiexec"], "#!/bin/sh\nshift 2; exec \"$@\"");
        LocalFiles.SetMetadata(_outside["mpiexec"], LocalFiles.Permissions, DateTime.UnixEpoch);
        _bed.Write("state.cpt", "1");
        _bed.Write("sim", $$"""
            #!/bin/sh
            exec 3>> out/log
            for step in $(seq $(($(cat state.cpt) + 1)) 4); do
              printf $step >&3; printf $step > out/$step; printf $step > state.cpt
              until [ $step = 4 -o -e {{_outside.Path}}/$step ]; do sleep 0.1; done
              [ $step != 3 ] || exit 1
            done
            """);
        _bed.Write("sim.json", $$"""
            { "kind": "command", "name": "sim", "id": "sim", "command": ["./sim"], "artifacts": ["out/*"], "retries": 0,
              "env": { "PATH": "{{_outside.Path}}:/usr/bin:/bin" }, "gang": { "launcher": "mpi", "ranks": 1, "checkpoint": "state.cpt" } }
            """);

        var running = _bed.TryAsync("run", "sim.json");
        foreach (var step in (int[])[2, 3])
        {
            await Poll.UntilAsync(() => _bed.TryAsync("logs", "sim"), log => log.Out.Split("Saved the checkpoint").Length >= step);
            await File.WriteAllTextAsync(_outside[$"{step}"], "");
        }
        Assert.Equal(ExitCode.JobFailed, (await running).ExitCode);
        await _bed.RunAsync("result", "sim", "--files", ".");
        await _bed.RunAsync("result", (await _bed.RowsAsync("restart", "sim", "--wait"))[0].Split(',')[0], "--files", ".");

        Assert.Equal(("3", "23"), (_bed.Read("last-checkpoint"), _bed.Read("failed-task-0/out/log")));
        Assert.Equal(["2", "3", "4", "234"], Directory.GetFiles(_bed["out"]).Order().Select(file => File.ReadAllText(file)));
    }

    [GeneratedRegex(@"\d{8}-\d{6}-\w{8}")]
    private static partial Regex JobId();
}
