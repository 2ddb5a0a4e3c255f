using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Backups;
using Pipeline.Storage;

namespace Pipeline.Tests.Cli;

/// <summary><c>backup</c> and <c>restore</c>.</summary>
public sealed class BackupTests
{
    private const string Stream = """
        { "name": "counts", "hub": "events", "columns": { "who": "VARCHAR", "time": "TIMESTAMP" }, "eventTime": "time",
          "query": "select who, window_start, count(*) as n from events group by who, tumble(time, interval '1 minute')",
          "sinks": [{ "dataset": "counts" }] }
        """;

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Backup_UnderLoad_RestoresToAnAppThatFinishesItsJobsAndCountsExactly()
    {
        await using var app = new AppFolder { Settings = { ["PipelineStreamCommitInterval"] = "1s" } };
        await app.ServeAsync();
        await app.RunAsync("stream", "apply", app.Write("stream.json", Stream));
        app.Write("ten.csv", $"n\n{string.Join('\n', Enumerable.Range(1, 10))}\n");
        await app.RunAsync("upload", "ten.csv", "ten");
        app.Write("job.json", """
            { "kind": "batch", "name": "add", "tables": { "t": "ten" }, "query": "from t",
              "output": { "dataset": "added", "mode": "append" } }
            """);
        var (rounds, stop) = (new int[3], false);
        Func<int, Task>[] writers =
        [
            i => app.RunAsync("send", "events", app.Write("events.jsonl", Events(i))),
            i => app.RunAsync("upload", app.Write($"part{i}.csv", File.ReadAllText(app["ten.csv"])), "uploaded", "--allow-duplicates"),
            async _ =>
            {
                await app.RunAsync("submit", "job.json");
                await app.RunAsync("submit", "job.json", "--wait");
            },
        ];
        var load = Task.WhenAll(writers.Select((write, at) => Task.Run(async () =>
        {
            for (; !Volatile.Read(ref stop); rounds[at]++) await write(rounds[at]);
        })));
        int[] before;
        try
        {
            await Poll.UntilAsync(() => Task.FromResult(rounds.Min()), done => done >= 2 || load.IsFaulted);
            before = [.. rounds];
            await app.RunAsync("backup", "backup.zip");
        }
        finally
        {
            Volatile.Write(ref stop, true);
            await load;
        }

        var key = app.Host.FunctionKey;
        await app.StopAsync();
        await using var restored = new AppFolder { Settings = { ["PipelineStreamCommitInterval"] = "1s" } };
        await restored.RunAsync("restore", app["backup.zip"]);
        await restored.ServeAsync();

        Assert.Equal(key, restored.Host.FunctionKey);
        var jobs = await Poll.UntilAsync(
            async () => (await restored.JsonAsync("jobs", "--kind", "batch", "--top", "1000")).GetProperty("jobs").EnumerateArray()
                .Select(job => job.GetProperty("status").GetString()).ToList(),
            all => !all.Exists(status => status is "Pending" or "Running"));
        Assert.All(jobs, status => Assert.Equal("Completed", status));
        Assert.InRange(jobs.Count, 2 * before[2], 2 * rounds[2]);
        Assert.Equal($"{jobs.Count * 55}", await restored.QueryAsync("select sum(n) from added"));
        Assert.Equal("true,0", await restored.QueryAsync($"select count(*) >= {before[1] * 10}, count(*) % 10 from uploaded"));

        // New events follow those in the restored log, and each is counted once.
        await restored.RunAsync("run", app["stream.json"], "--events", restored.Write("more.jsonl", Events(rounds[0])));
        var events = restored.Host.EventHubs!.Hubs["events"].Partitions.Sum(partition => partition.State.NextSequenceNumber);
        Assert.InRange(events, (before[0] + 1) * 200, (rounds[0] + 1) * 200);
        var counters = (await Poll.UntilAsync(async () => (await restored.JsonAsync("stream", "counts")).GetProperty("state"),
            state => state.GetProperty("counters").GetProperty("events").GetInt64() >= events)).GetProperty("counters");
        await restored.RunAsync("stream", "flush", "counts");
        Assert.Equal((events, 0), (counters.GetProperty("events").GetInt64(), counters.GetProperty("lost").GetInt64()));
        await Poll.UntilAsync(() => restored.QueryAsync("select sum(n) from counts"),
            counted => counted == $"{events - counters.GetProperty("dropped").GetInt64()}");

        static string Events(int round) => string.Concat(Enumerable.Range(0, 200).Select(i =>
            $$"""{"who":"p{{i % 7}}","time":"{{new DateTime(2026, 1, 1).AddMinutes(round):s}}Z"}""" + "\n"));
    }

    [Fact]
    public async Task Freeze_WriteOfAnotherStore_Waits()
    {
        await using var app = new AppFolder();
        Task? write = null;

        await new DirectoryObjectStore(app.Root).FreezeAsync(() =>
        {
            write = new DirectoryObjectStore(app.Root).WriteAsync("jobs", "a", new MemoryStream([1]), WriteCondition.None, default);
            Assert.False(write.IsCompleted);
        }, default);

        await write!;
    }

    [Theory]
    [InlineData(false, "not included")]
    [InlineData(true, "are included")]
    public async Task Backup_PseudonymKeys_AreOnlyIncludedOnRequest(bool requested, string printed)
    {
        await using var app = await WithObjectsAsync();
        await using var restored = new AppFolder();

        Assert.Contains(printed, await app.RunAsync(["backup", "b.zip", .. requested ? ["--pseudonym-keys"] : Array.Empty<string>()]),
            StringComparison.Ordinal);
        var summary = await restored.JsonAsync("restore", app["b.zip"]);

        Assert.Equal(requested ? "included" : "excluded", summary.GetProperty("pseudonymKeys").GetString());
        Assert.Equal(requested, await Store(restored).FindAsync("pseudonym-keys", "ring", default) is not null);
        Assert.Equal(await Store(app).FindAsync("datasets", "d/é=1/a.dat", default),
            await Store(restored).FindAsync("datasets", "d/é=1/a.dat", default));
        Assert.False(Directory.Exists(Path.Combine(app.Root, "store", ".store", "backup")));
        if (OperatingSystem.IsWindows()) return;
        Assert.All([app["b.zip"], Store(restored).LocalPath("grid-secrets", "key")!],
            file => Assert.True(OperatingSystem.IsWindows()
                || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite)));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Commands_WhereTheyCannotWork_AreRejected()
    {
        await using var app = await WithObjectsAsync();
        await app.RunAsync("backup", "b.zip");
        await File.WriteAllBytesAsync(app["cut.zip"], (await File.ReadAllBytesAsync(app["b.zip"]))[..^40]);
        await ZipFile.CreateFromDirectoryAsync(Path.Combine(app.Root, "store", "datasets"), app["foreign.zip"]);

        await RejectedAsync(8, "already exists", "backup", "b.zip");
        await RejectedAsync(2, "inside the folder", "backup", ".pipeline/b.zip");
        await RejectedAsync(5, "nothing to back up", "backup", "c.zip", "--root", "none");
        await RejectedAsync(2, "not over HTTP", "backup", "c.zip", "--url", "http://127.0.0.1:1");
        await RejectedAsync(8, "not empty", "restore", "b.zip");
        await RejectedAsync(3, "truncated", "restore", "cut.zip", "--root", "new");
        await RejectedAsync(3, "no pipeline-backup.json", "restore", "foreign.zip", "--root", "new");
        using (RootClaim.TryTake(app["busy"])) await RejectedAsync(8, "is running", "restore", "b.zip", "--root", "busy");
        Directory.CreateDirectory(app["killed/.restore"]);
        await RejectedAsync(7, "was interrupted", "jobs", "--root", "killed");
        app.Settings["AzureWebJobsStorage"] = "account";
        await RejectedAsync(3, "not a storage connection string", "backup", "c.zip");
        await RejectedAsync(3, "not a storage connection string", "restore", "b.zip", "--root", "new");
        Assert.False(Directory.Exists(app["new"]));

        async Task RejectedAsync(int exitCode, string reason, params string[] args)
        {
            var run = await app.TryAsync(args);
            Assert.Contains(reason, run.Error, StringComparison.Ordinal);
            Assert.Equal(exitCode, run.ExitCode);
        }
    }

    [Theory]
    [InlineData("../escaped", "x", "not in an app's folder")]
    [InlineData("store/../../escaped", "x", "not in an app's folder")]
    [InlineData("{here}/escaped", "x", "not in an app's folder")]
    [InlineData("app.json", "x", "not in an app's folder")]
    [InlineData("store/jobs/a", "y", "checksum")]
    [InlineData("store/jobs/a", "", "checksum")]
    public async Task Restore_InvalidEntry_WritesNothing(string path, string content, string reason)
    {
        await using var app = new AppFolder();
        path = path.Replace("{here}", Path.GetDirectoryName(app.Root), StringComparison.Ordinal);
        var manifest = new BackupManifest(1, default, false,
            [new BackupFile(path, 1, DateTime.UtcNow, Convert.ToHexStringLower(SHA256.HashData("x"u8)))]);
        await using (var zip = await ZipFile.OpenAsync(app["b.zip"], ZipArchiveMode.Create))
        {
            foreach (var (name, text) in new[] { (path, content), (BackupArchive.ManifestName, JsonSerializer.Serialize(manifest)) })
            {
                await using var writer = new StreamWriter(await zip.CreateEntry(name).OpenAsync());
                await writer.WriteAsync(text);
            }
        }

        var run = await app.TryAsync("restore", "b.zip");

        Assert.Contains(reason, run.Error, StringComparison.Ordinal);
        Assert.Equal(["b.zip"],
            Directory.GetFiles(app[""], "*", SearchOption.AllDirectories).Select(Path.GetFileName).Except(["app.lock"]));
    }

    private static DirectoryObjectStore Store(AppFolder app) => new(Path.Combine(app.Root, "store"));

    private static async Task<AppFolder> WithObjectsAsync()
    {
        var app = new AppFolder();
        foreach (var (container, path) in new[] { ("datasets", "d/é=1/a.dat"), ("pseudonym-keys", "ring"), ("grid-secrets", "key") })
            await Store(app).WriteAsync(container, path, new MemoryStream([1, 2, 3]), WriteCondition.None, default);
        return app;
    }
}
