using System.Diagnostics;
using System.Text.Json;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Platforms;

/// <summary>A new user's first commands on Windows, under <see cref="Wine"/>.</summary>
public sealed class WindowsTests(Wine wine) : IClassFixture<Wine>, IDisposable
{
    private const string Rows = "select string_agg(city || '=' || n, ' ' order by n) as rows from t";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task FirstJobOfTheReadme_GivesTheRowsOfLinux()
    {
        string[] job = ["run", Path.Combine(Repository.Root, "samples", "batch", "flights-by-month.json"), "--output", "csv"];

        var onWindows = await wine.RunAsync(_folder.Path, job);

        Assert.Equal((await PipelineCommand.RunAsync(_folder.Path, [.. job, "--root", "linux"])).Expect(0).Out, onWindows);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task CsvMergeAndSchedule_InAFolderWithBrackets_WorkAndReadTheSameOnLinux()
    {
        var folder = Directory.CreateDirectory(_folder["reports [2024]"]).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "sales.csv"), "city,n\r\nParis,1\r\nparis,2\r\nAcme Inc.,3\r\nAcme Inc,4\r\n");
        await File.WriteAllTextAsync(Path.Combine(folder, "script.sql"), $"""
            create table "T" as select 1 n;
            drop table "T";
            create table t partitioned by (city) as from 'sales.csv';
            merge into t using (values ('paris', 20), ('PARIS', 30)) s(city, n) using (city)
                when matched then update when not matched then insert;
            create materialized view v schedule '0 6 1 7 *' at time zone 'Europe/Berlin' as {Rows};
            """);

        await wine.RunAsync(folder, "run", "script.sql");

        var schedule = JsonElement.Parse(await wine.RunAsync(folder, "schedules", "--output", "json")).GetProperty("schedules")[0];
        var next = schedule.GetProperty("next").GetDateTimeOffset().UtcDateTime;
        Assert.Equal((7, 1, 4), (next.Month, next.Day, next.Hour));
        var onLinux = await PipelineCommand.RunAsync(folder, "query", $"{Rows} union all from v", "--output", "csv");
        const string Expected = "Paris=1 Acme Inc.=3 Acme Inc=4 paris=20 PARIS=30";
        Assert.Equal($"rows\n{Expected}\n{Expected}\n", onLinux.Expect(0).Out);
    }

    [Fact]
    public async Task Exec_AnArray_ReturnsEachTasksFile()
    {
        string[] program = ["cmd", "/c", @"echo t{task}> out\{task}.txt"];

        await wine.RunAsync(_folder.Path, ["exec", "--count", "2", "--artifact", @"out\*", "--", .. program]);

        Assert.Equal(["t0", "t1"], Directory.GetFiles(_folder["out"]).Select(file => File.ReadAllText(file).Trim()).Order());
    }

    [Fact]
    public async Task Try_AModule_IsPausedAndResumed_AndItsTrapIsCaught()
    {
        Directory.CreateDirectory(_folder["data", "m"]);
        // Counts for several steps, and then reads beyond its memory.
        await File.WriteAllBytesAsync(_folder["data", "m", "m.wasm"], Wasmtime.Module.ConvertText("""
            (module (memory (export "memory") 1) (func (export "_start") (local $i i32)
              (loop (i32.store (i32.const 0) (local.get $i)) (br_if 0 (local.tee $i (i32.add (local.get $i) (i32.const 1)))))
              (drop (i32.load (i32.const 70000)))))
            """));
        await File.WriteAllTextAsync(_folder["spec.json"], """
            { "kind": "grid", "name": "g", "application": "wasm", "parameters": { "module": "m/m.wasm", "range": { "from": 1, "to": 1 } } }
            """);

        await using var trial = wine.Start(_folder.Path, "try", "spec.json");

        Assert.Contains("The module trapped: memory out of bounds.", (await trial.EndAsync()).Expect(4).Out, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Exec_AGang_IsRejectedBeforeTheFolderIsSent()
    {
        await File.WriteAllTextAsync(_folder["deck"], "input");
        await using var exec = wine.Start(_folder.Path, "exec", "--ranks", "2", "--mpi", "--", "cmd");

        var error = (await exec.EndAsync()).Expect(3).Error;

        Assert.Contains("A gang needs an app on Linux", error, StringComparison.Ordinal);
        Assert.DoesNotContain("Sent", error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task StoreOfLinux_CopiedByWindows_ReadsTheSameAndTakesWrites()
    {
        const string Create = "create table t partitioned by (city) as from (values ('Paris', 1), ('paris', 2), ('PARIS', 3)) v(city, n)";
        (await PipelineCommand.RunAsync(_folder.Path, "query", Create, "--root", "linux")).Expect(0);
        var xcopy = new ProcessStartInfo(wine.Launcher, ["xcopy", "/e", "/h", "/i", "/y", "linux", "windows"])
        {
            WorkingDirectory = _folder.Path,
        };
        await using (var copying = PipelineCommand.Start(xcopy)) (await copying.EndAsync()).Expect(0);

        await wine.RunAsync(_folder.Path, "query", "insert into t values ('paris', 4), ('pariS', 5)", "--root", "windows");

        string[] query = ["query", Rows, "--root", "windows", "--output", "csv"];
        const string Expected = "rows\nParis=1 paris=2 PARIS=3 paris=4 pariS=5\n";
        Assert.Equal(Expected, await wine.RunAsync(_folder.Path, query));
        Assert.Equal(Expected, (await PipelineCommand.RunAsync(_folder.Path, query)).Expect(0).Out);
    }
}
