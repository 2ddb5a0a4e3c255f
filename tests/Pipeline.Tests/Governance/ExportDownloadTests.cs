using System.Net;
using System.Text.Json;
using Pipeline.DataLineage;
using Pipeline.Jobs;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>The file of a COPY TO as an artifact of its job: only the version that the job wrote, and only for who may query it.</summary>
public sealed class ExportDownloadTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Theory]
    [InlineData("plain", "staff", "plain.csv")]
    [InlineData("constant", "(select 1 as id)", "2026/März 100% #1.csv")]
    public async Task Download_ByTheNameInTheLineage_IsTheFile_AndIsAudited(string job, string source, string path)
    {
        await ExportAsync(job, source, path);

        var name = (await NodeOfAsync("analyst", path)).Download?.Artifact;
        var records = await app.RecordsOfAsync(async () => Assert.Equal("id\r\n1\r\n", await DownloadAsync("analyst", job, name!, OK)));

        Assert.Equal(Path.GetFileName(path), name);
        Assert.True(Assert.Single(records) is { Who: "user:analyst", What: "export", Allowed: true });
    }

    [Fact]
    public async Task Download_OfAFileThatHasChanged_IsRefused_AndTheFileIsNoLongerFresh()
    {
        await ExportAsync("first", "staff", "shared.csv");
        await ExportAsync("second", "(select id + 1 as id from staff)", "shared.csv");

        Assert.Contains("modified or replaced", await DownloadAsync("analyst", "first", "shared.csv", Conflict));
        Assert.Equal("id\r\n2\r\n", await DownloadAsync("analyst", "second", "shared.csv", OK));
        Assert.True(await NodeOfAsync("analyst", "shared.csv") is { State: LineageState.Fresh, Download.JobId: "second" });
        await File.AppendAllTextAsync(Path.Combine(app.Lake, "shared.csv"), "3\r\n");
        Assert.Contains("modified or replaced", await DownloadAsync("analyst", "second", "shared.csv", Conflict));
        Assert.True(await NodeOfAsync("analyst", "shared.csv") is { State: LineageState.Unknown, Download: null, Detail: not null });
        File.Delete(Path.Combine(app.Lake, "shared.csv"));
        Assert.Contains("deleted or moved", await DownloadAsync("analyst", "second", "shared.csv", Conflict));
        Assert.True(await NodeOfAsync("analyst", "shared.csv") is { State: LineageState.Missing, Download: null });
    }

    [Theory]
    [InlineData("added", "add column stock int default 5")]
    [InlineData("renamed", "rename column price to cost")]
    [InlineData("dropped", "drop column price")]
    public async Task Export_OfATableWhoseColumnsChange_IsStale(string table, string change)
    {
        await app.RunAsync("submitter", $"create table {table} as select 1 as id, 2 as price");
        await ExportAsync(table, table, $"{table}.csv");
        Assert.Equal(LineageState.Fresh, (await NodeOfAsync("analyst", $"{table}.csv")).State);

        await app.RunAsync("submitter", $"alter table {table} {change}");

        Assert.Equal(LineageState.Stale, (await NodeOfAsync("analyst", $"{table}.csv")).State);
    }

    [Fact]
    public async Task Export_ThatFails_LeavesTheDownloadOfTheEarlierFile()
    {
        await ExportAsync("good", "staff", "kept.csv");

        await FailAsync("bad", "(select ('x' || id)::int from staff)", "kept.csv");

        Assert.True(await NodeOfAsync("analyst", "kept.csv") is { State: LineageState.Failed, JobId: "bad", Download.JobId: "good" });
    }

    [Fact]
    public async Task Export_ToAFolder_SaysSo()
    {
        Directory.CreateDirectory(Path.Combine(app.Lake, "folder.csv"));

        Assert.Contains("'folder.csv' is a folder", await FailAsync("folder", "staff", "folder.csv"));
    }

    [Fact]
    public async Task Download_OfAnotherFileOfTheConnection_IsNotFound()
    {
        await ExportAsync("own", "staff", "own.csv");
        await File.WriteAllTextAsync(Path.Combine(app.Lake, "own2.csv"), "secret");

        Assert.Contains("own.csv", await DownloadAsync("operator", "own", "own2.csv", NotFound));
    }

    [Fact]
    public async Task Reader_IsOfferedNoDownload_AndGetsNone()
    {
        await ExportAsync("forRoles", "staff", "roles.csv");

        Assert.Null((await NodeOfAsync("reader", "roles.csv")).Download);
        Assert.Contains("requires the role Analyst", await DownloadAsync("reader", "forRoles", "roles.csv", Forbidden));
    }

    [Fact]
    public async Task Download_OfAPathThatClosedRowsWereExportedTo_IsAsClosedAsAQueryOfThePath()
    {
        await app.RunAsync("submitter", "create table bonus as select 9 as id; grant select on bonus to operator");
        await ExportAsync("closed", "bonus", "both.csv");
        await ExportAsync("open", "staff", "both.csv");

        await app.SendAsync("analyst", "POST query", Forbidden, "from 'lake:both.csv'");
        await DownloadAsync("analyst", "open", "both.csv", Forbidden);
    }

    [Fact]
    public async Task Download_OfAViewWithARowFilter_IsOnlyForTheUserWhoExported()
    {
        await app.RunAsync("operator", """
            create table deals as select 'submitter' as seller; revoke all on deals from public;
            create view own_deals as from deals where seller = current_user; grant select on own_deals to submitter, analyst
            """);
        await ExportAsync("filtered", "own_deals", "deals.csv");

        await DownloadAsync("analyst", "filtered", "deals.csv", Forbidden);
        Assert.Equal("seller\r\nsubmitter\r\n", await DownloadAsync("submitter", "filtered", "deals.csv", OK));
    }

    [Theory]
    [InlineData("wages")]
    [InlineData("connection lake")]
    public async Task Grant_AfterTheExport_ClosesTheDownload(string closed)
    {
        // A grant on the connection would close the files of the other tests.
        await using var own = new TeamApp();
        await own.InitializeAsync();
        await own.RunAsync("operator", "create table wages as select 7 as amount");
        await own.SendAsync("operator", "POST jobs?id=j", Accepted, SpecOf("wages", "wages.csv"));
        await own.CompletedAsync("j");

        await own.RunAsync("operator", $"grant select on {closed} to submitter");

        await own.SendAsync("analyst", "GET jobs/j/artifacts/wages.csv", Forbidden);
        Assert.DoesNotContain("\"artifact\"", await own.SendAsync("analyst", "GET lineage", OK));
        Assert.Equal("amount\r\n7\r\n", await own.SendAsync("submitter", "GET jobs/j/artifacts/wages.csv", OK));
    }

    private static string SpecOf(string source, string path) =>
        JsonSerializer.Serialize(new { kind = "batch", name = "export", query = $"copy {source} to 'lake:{path}'" });

    private async Task ExportAsync(string job, string source, string path)
    {
        await app.SendAsync("submitter", $"POST jobs?id={job}", Accepted, SpecOf(source, path));
        await app.CompletedAsync(job);
    }

    private async Task<string> FailAsync(string job, string source, string path)
    {
        await app.SendAsync("submitter", $"POST jobs?id={job}", Accepted, SpecOf(source, path));
        return (await Poll.UntilAsync(() => app.ReadAsync<JobView>($"jobs/{job}"), one => one.Status == JobStatus.Failed)).Error!.Message;
    }

    private Task<string> DownloadAsync(string user, string job, string name, HttpStatusCode expected) =>
        app.SendAsync(user, $"GET jobs/{job}/artifacts/{Uri.EscapeDataString(name)}", expected);

    private async Task<LineageNode> NodeOfAsync(string user, string path)
    {
        var lineage = JsonSerializer.Deserialize<LineageView>(await app.SendAsync(user, "GET lineage", OK), Responses.Json)!;
        return lineage.Nodes.Single(node => node.Name == $"the file lake:{path}");
    }
}
