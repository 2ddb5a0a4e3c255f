using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>A rollback undoes every statement that a transaction accepts, over HTTP and in a script.</summary>
[Trait("Tier", "Full")]
public sealed class RollbackTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string Schemas = "select schema_name from information_schema.schemata where schema_name like ";

    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _one = new(shared.Cluster);
    private readonly ClusterSession _other = new(shared.Cluster);

    [Fact]
    public async Task Statement_ThatNoRollbackCouldUndo_IsRefused_AndChangesNothing()
    {
        await _one.RunAsync(
            "create table doors as select 1 n, now() t", "create table scrap as select 2 n", "create table gone (n int)", "drop table gone",
            "create schema live", "create source live.clicks (page varchar) with (hub = 'events')");
        Assert.IsType<Reply.Done>(await _one.SendAsync(HttpMethod.Put, "datasets/doors/retention", """{ "column": "t", "keep": "9d" }"""));
        string[] statements =
        [
            "alter table doors rename to doors_old", "drop table scrap purge", "drop schema live cascade", "undrop table gone",
            "optimize scrap", "copy (from scrap) to 'lake:scrap.csv'", "alter table scrap set freshness '1h'", "drop source live.clicks",
            "create source views (page varchar) with (hub = 'events')", "create view pages as from live.clicks",
            "create materialized view counted as select page from live.clicks",
        ];

        foreach (var sql in statements)
        {
            await _one.RunAsync("begin");
            var reply = await _one.TryAsync(sql);
            Assert.True(reply is Reply.Failed { Code: ErrorCodes.ActiveTransaction }, $"{sql}: {reply}");
            await _one.RunAsync("rollback");
        }

        foreach (var sql in statements[..3])
            Assert.Equal(ErrorCodes.ActiveTransaction, (await _one.RunJobAsync($"begin; {sql}; commit")).Error?.Code);
        Assert.Equal("1 2", await _one.RunAsync("begin", "flush", "commit", "select n from doors union all from scrap"));
        Assert.Empty(Directory.GetFiles(_cluster.Lake));
    }

    [Fact]
    public async Task Schema_WithATableATypeAndGrants_AppearsOnlyAtTheCommit()
    {
        var builder = new ClusterSession(_cluster, await _cluster.AddUserAsync("builder", "submitter"));
        string[] build =
        [
            "begin", "create schema if not exists marts", "comment on schema marts is 'Built'", "create postgres type marts.year as 'int'",
            "create table marts.t as select 1 n", "grant select on schema marts to analyst",
        ];

        Assert.Equal("marts", await builder.RunAsync([.. build, $"{Schemas} 'marts'"]));
        Assert.Equal("", await _other.RunAsync($"{Schemas} 'marts'"));
        Assert.Equal("", await builder.RunAsync("rollback", $"{Schemas} 'marts'"));
        Assert.Null((await builder.RunJobAsync(string.Join("; ", [.. build, "rollback"]))).Error);
        Assert.Equal("", await _other.RunAsync($"{Schemas} 'marts'"));
        await builder.RunAsync([.. build, "savepoint s", "create schema marts2", "rollback to s", "commit"]);

        _cluster.ExpireCaches();
        Assert.Equal(("marts", "1"), (await _other.RunAsync($"{Schemas} 'marts%'"), await shared.Analyst.RunAsync("from marts.t")));
        var stored = await _cluster.AnyHost().Get<Pipeline.Storage.DatasetCatalog>().Schemas.FindAsync("marts", default);
        Assert.Equal(("Built", "user:builder", "int"), (stored!.Comment, stored.Owner, stored.Types!["year"]));
    }

    [Fact]
    public async Task DropSchemaCascade_IsUndoneByARollback_AndDoneByACommit()
    {
        string[] drop = ["begin", "grant select on schema old to analyst", "drop schema old cascade"];
        await _one.RunAsync(
            "create schema old", "create table old.a as select 1 n", "create table old.b as select 2 n",
            "create view over_old as from old.a union all from old.b");

        Assert.Equal("1 2", await _one.RunAsync([.. drop, "rollback", "from over_old"]));
        Assert.Equal("", await _one.RunAsync([.. drop, "commit", $"{Schemas} 'old'"]));

        Assert.Equal(ErrorCodes.UnknownTable, await _one.FailAsync("from over_old"));
        Assert.Equal("2", await _one.RunAsync("create schema old", "undrop table old.b", "from old.b"));
    }

    [Theory]
    [InlineData("create schema filled", "drop schema filled", "create table filled.t (n int)")]
    [InlineData("select 1", "create schema taken", "create table \"taken.t\" (n int)")]
    public async Task Commit_WhoseSchemaHasGotAnothersTable_Fails(string before, string staged, string meanwhile)
    {
        await _one.RunAsync(before, "begin", staged);
        await _other.RunAsync(meanwhile);

        Assert.Equal(ErrorCodes.WriteConflict, await _one.FailAsync("commit"));
    }
}
