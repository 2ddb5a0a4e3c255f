using Pipeline.Storage;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Views;

/// <summary>The table <c>t</c> has one partition for each of ten days, with ten rows each.</summary>
public sealed class MaterializedViewTests : IAsyncLifetime
{
    private const string Totals = "select p, sum(v) as total from t group by p";
    private const string NewRow = "insert into t values (100, timestamp '2026-03-10 12:00', 5, 9)";
    private const string Update = "update t set v = 50 where id = 95";

    private readonly GrowingDataset _t = new();

    private BatchBed Bed => _t.Bed;

    public async ValueTask InitializeAsync() => await Bed.SqlAsync("""
        create table t partitioned by (p) as
        select range as id, timestamp '2026-03-01' + to_minutes(range * 144) as ts, range % 7 as v, range // 10 as p from range(100)
        """);

    public ValueTask DisposeAsync()
    {
        _t.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select id, v from t where v > 2", NewRow, "append,rows were only added to 't',1,1")]
    [LongData("select id, v from t where v > 2 and id > 80", Update, "partial,the changed files of 't' have only some values of 'id'")]
    [InlineData(Totals, Update, "partial,the changed files of 't' have only some values of 'p',10,1")]
    [LongData("select ts::date as day, count(*) from t group by all", NewRow,
        "partial,the changed files of 't' have only some values of 'day'")]
    [InlineData("select date_trunc('day', ts) as d, max(v) from t group by 1", Update, "partial,")]
    [LongData("select v, count(*) from t group by v", Update, "full,the changed files of 't' span too much of every key")]
    [InlineData("select sum(v) from t", NewRow, "full,a change of 't' may affect any row of the view")]
    [LongData("select id from t where ts < now()", "select 1", "full,it uses the current time")]
    [InlineData("select id, input_file_name() is null from t", "select 1", "full,it uses AT or input_file_name()")]
    [LongData("pivot (select p, v from t) on v using count(*)", Update, "full,the columns of its PIVOT depend on all rows")]
    [InlineData(Totals, "select 1", "none,no source has changed,0,0")]
    [LongData(Totals, "create or replace table t as select *, 1 as more from t", "full,the changes of 't' are not known, as its columns")]
    public async Task Refresh_AfterAChange_SaysWhatItDidAndEqualsTheQuery(string query, string change, string expected)
    {
        Assert.StartsWith("full,the view is new", await Bed.SqlAsync($"create materialized view m as {query}"), StringComparison.Ordinal);
        await Bed.SqlAsync(change);

        Assert.StartsWith(expected, await Bed.RefreshAsync("m"), StringComparison.Ordinal);

        Assert.Equal(await Bed.SqlAsync(query), await Bed.SqlAsync("from m"));
    }

    [Fact]
    public async Task Refresh_AfterACompactionAlone_CommitsNothing()
    {
        await Bed.SqlAsync(NewRow);
        await Bed.SqlAsync($"create materialized view m as {Totals}");
        await _t.CompactAsync();

        Assert.Equal("none,no source has changed,0,0", await Bed.RefreshAsync("m"));
        Assert.Equal("full,FULL was requested,10,1", await Bed.RefreshAsync("m", "full"));
    }

    [Fact]
    public async Task CreateOrRefresh_CreatesRefreshesAndFollowsANewDefinition()
    {
        const string Sql = "create or refresh materialized view m as select id from t where id > $min";
        Assert.Equal("full,the view is new,1,0", await Bed.SqlAsync(Sql, new { parameters = new { min = 98 } }));
        await Bed.SqlAsync(NewRow);

        Assert.StartsWith("append,", await Bed.SqlAsync(Sql, new { parameters = new { min = 98 } }), StringComparison.Ordinal);
        Assert.Equal("full,its definition has changed,3,2", await Bed.SqlAsync(Sql, new { parameters = new { min = 97 } }));
        Assert.StartsWith("none,the view already exists", await Bed.SqlAsync("create materialized view if not exists m as select 1"),
            StringComparison.Ordinal);
        Assert.Equal("full,FULL was requested,3,3", await Bed.RefreshAsync("m", "full"));
    }

    [Fact]
    public async Task Refreshes_AtTheSameTime_AddTheNewRowsOnce()
    {
        await Bed.SqlAsync("create materialized view m as select id from t where id > 98");
        await Bed.SqlAsync(NewRow);
        var (first, second) = (await Bed.BeginRefreshAsync("m"), await Bed.BeginRefreshAsync("m"));

        Assert.StartsWith("append,", await Bed.EndAsync(first), StringComparison.Ordinal);
        Assert.Contains("Write conflict", await Bed.EndAsync(second), StringComparison.Ordinal);
        Assert.Equal("100 99", await Bed.SqlAsync("from m"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("create materialized view t as select 1", "'t' is a table, not a materialized view")]
    [InlineData("create materialized view m as select 1", "'m' already exists")]
    [InlineData("refresh materialized view other", "There is no materialized view 'other'")]
    [InlineData("refresh materialized view m", "reads dataset 't' as 't'. Add that to 'tables'")]
    [InlineData("create or replace materialized view m as from n", "cannot read itself")]
    [InlineData("create materialized view o as\n  select nothing from n", "ine 2, column 10")]
    [InlineData("delete from m", "is a materialized view, which only a refresh writes")]
    [InlineData("insert into m from n", "is a materialized view, which only a refresh writes")]
    public async Task Statement_ThatDoesNotFitTheView_IsRejected(string sql, string expected)
    {
        await Bed.SqlAsync($"create materialized view m as {Totals}");
        await Bed.SqlAsync("create materialized view n as from m");

        Assert.Contains(expected, await Bed.RefusedAsync(sql, new { tables = new { n = "n" } }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Writers_OtherThanARefresh_LeaveTheView()
    {
        await Bed.SqlAsync("create materialized view m as select 1 as one");
        await Bed.SqlAsync("create or replace materialized view m as select 2 as one");
        var restore = new TableRestore(_t.Store, Bed.Get<DatasetCatalog>(), Bed.Get<TableCommitter>());

        Assert.Contains("only a refresh writes", await Bed.SqlAsync("create or replace table m as select 3"), StringComparison.Ordinal);
        await Assert.ThrowsAsync<StorageException>(() => restore.RestoreAsync(new DatasetVersion("m", 0), default));
        Assert.Equal("2", await Bed.SqlAsync("from m"));
    }

    [Fact]
    public async Task Refresh_AfterItsColumnWasDropped_FailsWithItsName()
    {
        await Bed.SqlAsync($"create materialized view m as {Totals}");
        await Bed.SqlAsync("alter table t drop column v");

        Assert.Matches("view 'm' no longer fits its sources: .*\\bv\\b", await Bed.RefusedAsync("refresh materialized view m"));
    }

    [Fact]
    public async Task Refresh_WithoutTables_GetsThemAndTheViewsBeforeIt()
    {
        await Bed.SqlAsync($"create materialized view m as {Totals}");
        await Bed.SqlAsync("create materialized view \"n-1\" as from m join t using (p)");

        var single = await Bed.ExpandAsync("""{ "kind": "batch", "name": "j", "query": ["refresh", "materialized view m"] }""");
        var stacked = await Bed.ExpandAsync("""{ "kind": "batch", "name": "j", "query": "refresh materialized view \"n-1\" full" }""");
        var steps = await Bed.ExpandAsync(
            """{ "kind": "workflow", "name": "j", "steps": { "s": { "query": "refresh materialized view m" } } }""");

        Assert.Equal("""{"t":"t"}""", single!["tables"]!.ToJsonString());
        Assert.Equal("""{"t":"t"}""", steps!["steps"]!["s"]!["tables"]!.ToJsonString());
        Assert.Equal(
            ["REFRESH MATERIALIZED VIEW \"m\" FULL", "REFRESH MATERIALIZED VIEW \"n-1\" FULL"],
            stacked!["steps"]!.AsObject().Select(step => (string)step.Value!["query"]!));
    }
}
