using System.IO.Compression;
using System.Text.Json;
using Pipeline.Jobs;

namespace Pipeline.Tests.Batch.ReleasedStatements;

/// <summary>Each kind of statement is admitted and planned as recorded, and has its effect on the tables of each release.</summary>
[Trait("Tier", "Full")]
public sealed class ReleasedStatementTests
{
    private const string Snapshots = "snapshots.txt";
    private const string Runs = "runs.json";

    public static TheoryData<string> Releases => [.. Recorded()];

    [Fact]
    public async Task Statements_OfEveryKind_HaveTheRecordedRoleAuditActionDataUseAndPlan()
    {
        if (Environment.GetEnvironmentVariable("RECORD_STATEMENTS") is { } release) await RecordAsync(release);
        await using var app = new StatementApp();
        StoreArchive.Extract(ArchiveOf(Recorded().MaxBy(Version.Parse)!), app.Folder[""]);
        await app.StartAsync();

        var snapshots = new List<string>();
        foreach (var one in StatementCase.All) snapshots.Add((await app.RunAsync(one)).Snapshot);

        if (Environment.GetEnvironmentVariable("UPDATE_PLANS") == "1")
            await File.WriteAllTextAsync(Path.Combine(StatementCase.Folder, Snapshots), string.Join("\n\n", snapshots) + "\n");
        var recorded = StatementCase.Paragraphs(Snapshots);
        Assert.Equal(recorded.Length, snapshots.Count);
        Assert.All(recorded.Zip(snapshots),
            pair => Assert.True(pair.First == pair.Second, $"Recorded:\n{pair.First}\nNow:\n{pair.Second}"));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Statements_OnTheTablesOfARelease_HaveTheirEffect(string release)
    {
        await using var app = new StatementApp();
        StoreArchive.Extract(ArchiveOf(release), app.Folder[""]);
        await app.StartAsync();
        var names = JsonSerializer.Deserialize<Dictionary<string, JobRun>>(await File.ReadAllTextAsync(app.Folder[Runs]))!.Keys;

        Assert.NotEmpty(names);
        foreach (var one in StatementCase.All.IntersectBy(names, one => one.Name))
        {
            await app.RunAsync(one);
            await one.VerifyAsync(app.Folder.QueryAsync);
        }
    }

    private static IEnumerable<string> Recorded() =>
        Directory.GetFiles(StatementCase.Folder, "*.zip").Select(path => Path.GetFileNameWithoutExtension(path));

    private static string ArchiveOf(string release) => Path.Combine(StatementCase.Folder, $"{release}.zip");

    // No statement reads what another writes, so all plans are valid for the store as it was before the first.
    private static async Task RecordAsync(string release)
    {
        await using var app = new StatementApp();
        await app.StartAsync();
        Directory.CreateDirectory(app.Folder["lake/inbox"]);
        app.Folder.Write("lake/inbox/1.csv", "id,n\n3,30\n");
        await app.Operator.RunAsync("create table base as from (values (1, 10), (2, 20)) t(id, n)");
        foreach (var sql in StatementCase.All.SelectMany(one => one.Lines["given"])) await app.Operator.RunAsync(sql);

        var root = app.Folder[""];
        await using var archive = await ZipFile.OpenAsync(ArchiveOf(release), ZipArchiveMode.Create);
        string[] folders = ["lake", ".pipeline/store/datasets", ".pipeline/store/streams"];
        StoreArchive.Add(archive, root, folders.SelectMany(name => Directory.GetFiles(app.Folder[name], "*", SearchOption.AllDirectories)));
        StoreArchive.Add(archive, root, Directory.GetFiles(app.Folder.Root, "grants.json", SearchOption.AllDirectories));
        var runs = new Dictionary<string, JobRun>();
        foreach (var one in StatementCase.All)
        {
            if ((await app.RunAsync(one)).Run is not { } run) continue;
            runs.Add(one.Name, run);
            StoreArchive.Add(archive, root, [.. Directory.GetFiles(app.JobFile(run.JobId)), app.JobFile($"{run.Folder}plan.json")]);
        }

        StoreArchive.Add(archive, root, [app.Folder[app.Folder.Write(Runs, JsonSerializer.Serialize(runs))]]);
    }
}
