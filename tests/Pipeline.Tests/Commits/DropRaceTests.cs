using System.Text.RegularExpressions;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>A DROP succeeds only if it has dropped the table itself.</summary>
[Trait("Tier", "Full")]
public sealed class DropRaceTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;

    [Theory]
    [InlineData("renamed", "drop table renamed", "alter table renamed rename to kept", false)]
    [InlineData("twice", "drop table twice", "drop table twice purge", false)]
    [InlineData("maybe", "drop table if exists maybe", "alter table maybe rename to still", true)]
    public async Task Drop_ThatAnotherStatementOvertakes_LeavesNothingToUndrop(string table, string drop, string other, bool succeeds)
    {
        var sql = new ClusterSession(_cluster);
        await sql.RunAsync($"create table {table} as select 1 n");
        using var held = _cluster.Storage.Hold(request => request.Method == "PUT" && request.Path == DeltaPath.Commit(table, 1));
        var dropping = new ClusterSession(_cluster).TryAsync(drop);
        await held.Sent;

        await sql.RunAsync(other);
        held.Release();

        Assert.Equal(succeeds ? null : ErrorCodes.WriteConflict, (await dropping as Reply.Failed)?.Code);
        await sql.FailAsync($"undrop table {table}");
    }

    [Fact]
    public async Task Rename_BesideAnOpenUpload_SucceedsAndLeavesTheUploadItsName()
    {
        const string Upload = "?upload=0123456789ab";
        var sql = new ClusterSession(_cluster);
        await sql.RunAsync("create table sent as select 1 n");
        Assert.IsType<Reply.Done>(await sql.SendAsync(HttpMethod.Put, $"datasets/sent/files/a.csv{Upload}", "n\n2\n"));

        await sql.RunAsync("alter table sent rename to settled");
        Assert.IsType<Reply.Done>(await sql.SendAsync(HttpMethod.Post, $"datasets/sent/complete{Upload}"));

        Assert.Equal(("1", "2"), (await sql.RunAsync("from settled"), await sql.RunAsync("from sent")));
    }

    [Theory]
    [InlineData("moved", "alter view moved rename to elsewhere")]
    [InlineData("gone", "drop view gone purge")]
    public async Task Drop_OfAViewThatAnotherStatementOvertakes_IsAConflict(string view, string other)
    {
        var sql = new ClusterSession(_cluster);
        await sql.RunAsync($"create view {view} as select 1 n");
        using var held = _cluster.Storage.Hold(request => request.Method == "PUT" && request.Path == DeltaPath.Commit(view, 0));
        var dropping = new ClusterSession(_cluster).TryAsync($"drop view {view}");
        Assert.Same(held.Sent, await Task.WhenAny(held.Sent, dropping));

        await sql.RunAsync(other);
        held.Release();

        Assert.Equal(ErrorCodes.WriteConflict, (await dropping as Reply.Failed)?.Code);
        await sql.FailAsync($"undrop view {view}");
    }

    [Theory]
    [InlineData("early", "DELETE", "[.]parquet$")]
    [InlineData("late", "PUT", "/_start-")]
    public async Task Drop_WhoseHostIsKilledAfterItsMark_Succeeds(string table, string method, string path)
    {
        var sql = new ClusterSession(_cluster);
        await sql.RunAsync($"create table {table} as select 1 n");
        using var held = _cluster.Storage.Hold(request => request.Method == method && Regex.IsMatch(request.Path, $"^{table}.*{path}"));
        // With an id, it is a task, which the task hub delivers again.
        var spec = $$"""{ "kind": "batch", "id": "{{table}}", "name": "drop", "query": "drop table {{table}} purge" }""";
        var dropping = _cluster.WaitForJobAsync(await _cluster.AnyHost().SendAsync(HttpMethod.Post, "jobs", spec));
        Assert.Same(held.Sent, await Task.WhenAny(held.Sent, dropping));

        await _cluster.RestartAsync(await held.Sent);
        held.Release();
        await _cluster.SkipWaitsAsync(dropping);

        Assert.Null((await dropping).Error);
        Assert.Equal(ErrorCodes.UnknownTable, await sql.FailAsync($"from {table}"));
    }
}
