using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>A transaction means the same in a script as over HTTP.</summary>
[Trait("Tier", "Full")]
public sealed class ScriptTransactionTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _sql = new(shared.Cluster);

    [Theory]
    [InlineData("begin; savepoint s; insert into t values (2); savepoint s; delete from t; rollback to s; commit", "1 2", null)]
    [InlineData("begin; savepoint s; insert into t values (2); savepoint s; release s; rollback to s; commit", "1", null)]
    [InlineData("begin; delete from t; savepoint s; release s; rollback to s; commit", "1", ErrorCodes.UnknownObject)]
    [InlineData("begin read only; from t; delete from t; commit", "1", ErrorCodes.ActiveTransaction)]
    [InlineData("begin; delete from t; optimize t; rollback", "1", ErrorCodes.ActiveTransaction)]
    public async Task Statements_OnEitherRoute_HaveTheSameOutcome(string script, string rows, string? error)
    {
        await _sql.RunAsync("create or replace table t as select 1 n");
        Assert.Equal((error, rows), ((await _sql.RunJobAsync(script)).Error?.Code, await _sql.RunAsync("from t")));

        await _sql.RunAsync("create or replace table t as select 1 n");
        Assert.Equal((error, rows), (await SendEachAsync(script), await _sql.RunAsync("from t")));
    }

    [Theory]
    [InlineData("locked", "begin; lock table rates in share mode")]
    [InlineData("isolated", "begin isolation level repeatable read")]
    public async Task Script_WhoseLockedTableChanges_FailsAtItsCommit_AndARestartRepeatsWhatWasStaged(string table, string begin)
    {
        await _sql.RunAsync("create or replace table rates as select 1 n", $"create table {table} (n int)");
        using var held =
            _cluster.Storage.Hold(sent => sent.IsChange && sent.Path.StartsWith($"{table}/_staged/", StringComparison.Ordinal));
        var running = _sql.RunJobAsync($"{begin}; create schema {table}_once; insert into {table} from rates; commit");
        Assert.Same(held.Sent, await Task.WhenAny(held.Sent, running));
        await _sql.RunAsync("update rates set n = 2");
        held.Release();

        Assert.Equal(ErrorCodes.WriteConflict, (await running).Error?.Code);
        Assert.Matches("^statement[0-9]$", (await running).Error!.Task);
        Assert.IsType<Reply.Done>(await _sql.SendAsync(HttpMethod.Post, $"jobs/{(await running).Id}/restart"));
        Assert.Equal("2", await _sql.RunAsync($"from {table}"));
    }

    [Fact]
    public async Task Alter_OfSeveralColumnsInAScript_IsOneVersion()
    {
        Assert.Null((await _sql.RunJobAsync("create table w as select 1 n; alter table w add a int default 2, drop n")).Error);

        Assert.Equal("2", await _sql.RunAsync("from w at (version => 1)"));
    }

    // Returns the code of the first error.
    private async Task<string?> SendEachAsync(string script)
    {
        var session = new ClusterSession(_cluster);
        foreach (var statement in script.Split("; "))
        {
            if (await session.TryAsync(statement) is Reply.Failed failed) return failed.Code;
        }

        return null;
    }
}
