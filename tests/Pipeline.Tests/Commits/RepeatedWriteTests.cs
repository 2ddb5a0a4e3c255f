using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commits;

/// <summary>A job commits, its table is renamed, and its host dies. The next attempt neither fails nor writes again.</summary>
[Trait("Tier", "Full")]
public sealed class RepeatedWriteTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string Create = "create table @ as select unnest([1, 2]) n";

    private readonly TestCluster _cluster = shared.Cluster;

    [Theory]
    [InlineData("inserted", Create, "insert into @ values (3)", "1 2 3", "1 row inserted")]
    [InlineData("updated", Create, "update @ set n = n + 10", "11 12", "2 rows updated")]
    [InlineData("returned", Create, "delete from @ where n = 1 returning n", "2", null)]
    [InlineData("truncated", Create, "truncate @", "", "no rows changed")]
    [InlineData("created", "select 1", Create, "1 2", "2 rows inserted")]
    [InlineData("replaced", Create, "create or replace table @ as select 7 n", "7", "1 row inserted")]
    [InlineData("undropped", $"{Create}; drop table @", "undrop table @", "1 2", null)]
    public async Task Statement_WhoseTableIsRenamedBeforeItIsRepeated_SucceedsOnce(
        string table, string setup, string statement, string rows, string? effect)
    {
        var sql = new ClusterSession(_cluster);
        await sql.RunAsync(setup.Replace("@", table, StringComparison.Ordinal).Split("; "));
        var spec = new { kind = "batch", id = table, name = "write", query = statement.Replace("@", table, StringComparison.Ordinal) };

        var job = await InterruptAsync(spec, IsSummary, $"alter table {table} rename to {table}_old");

        Assert.Null(job.Error);
        if (effect is not null) Assert.Contains(effect, JsonSerializer.Serialize(job, Responses.Json), StringComparison.Ordinal);
        Assert.Equal(rows, await sql.RunAsync($"from {table}_old"));
        Assert.Equal(ErrorCodes.UnknownTable, await sql.FailAsync($"from {table}"));
    }

    [Fact]
    public async Task Append_WhoseNameHasAnotherTableWhenItIsRepeated_LeavesThatAlone()
    {
        var sql = new ClusterSession(_cluster);
        await sql.RunAsync("create table appended as select 1 n");
        var spec = new { kind = "batch", name = "append", query = "select 2 n", output = new { dataset = "appended", mode = "append" } };

        var job = await InterruptAsync(
            spec, request => request is { Method: "PUT", Path: "appended/_SUCCESS" },
            "alter table appended rename to appended_old", "create table appended as select 3 n");

        Assert.Null(job.Error);
        Assert.Equal("1 2", await sql.RunAsync("from appended_old"));
        Assert.Equal("3", await sql.RunAsync("from appended"));
    }

    [Theory]
    [InlineData("moved", "alter table moved rename to halfway", "alter table halfway rename to arrived")]
    [InlineData("dropped", "drop table dropped", "create table dropped as select 2 n; drop table dropped")]
    public async Task Removal_WhoseTracesAreReplacedBeforeItIsRepeated_Succeeds(string table, string statement, string others)
    {
        await new ClusterSession(_cluster).RunAsync($"create table {table} as select 1 n");
        var spec = new { kind = "batch", id = table, name = "remove", query = statement };

        var job = await InterruptAsync(spec, IsSummary, others.Split("; "));

        Assert.Null(job.Error);
    }

    private static bool IsSummary(StorageRequest request) =>
        request is { Method: "PUT", Container: JobFiles.Results } && request.Path.EndsWith("/summary.parquet", StringComparison.Ordinal);

    private async Task<JobView> InterruptAsync(object spec, Func<StorageRequest, bool> followsCommit, params string[] others)
    {
        using var held = _cluster.Storage.Hold(followsCommit);
        var job = _cluster.WaitForJobAsync(await _cluster.AnyHost().SendAsync(HttpMethod.Post, "jobs", JsonSerializer.Serialize(spec)));
        Assert.Same(held.Sent, await Task.WhenAny(held.Sent, job));
        await new ClusterSession(_cluster).RunAsync(others);
        await _cluster.RestartAsync(await held.Sent);
        await _cluster.SkipWaitsAsync(job);
        return await job;
    }
}
