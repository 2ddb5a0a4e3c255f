using Pipeline.Storage;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Batch.Views;

/// <summary>The view <c>big</c> has the rows of <c>t</c> from 3 on.</summary>
public sealed class PlainViewTests : IAsyncLifetime
{
    private readonly BatchBed _bed = new();

    public async ValueTask InitializeAsync()
    {
        await _bed.SqlAsync("create table t as select range as id from range(5)");
        await _bed.SqlAsync("create view big as select id from t where id >= $min -- the rest", new { parameters = new { min = 3 } });
    }

    public ValueTask DisposeAsync()
    {
        _bed.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Create_AViewTooDeepToBeRead_IsRejected()
    {
        await _bed.SqlAsync("create view v1 as from t where id = 1");
        for (var level = 2; level <= 32; level++) await _bed.SqlAsync($"create view v{level} as from v{level - 1}");

        Assert.Equal("1", await _bed.SqlAsync("from v32"));
        Assert.Contains("32 levels deep", await _bed.RejectionAsync("create view v33 as from v32"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select big.id from BIG", "3 4 9")]
    [InlineData("select b.n from big b(n) join t on n = t.id + 1", "3 4")]
    [InlineData("with t as (select 7 as id) select id from big", "3 4 9")]
    [InlineData("with big as (select 7) from big", "7")]
    [InlineData("select count(*) from t where id in (from big)", "3")]
    [InlineData("pivot big on id using count(*)", "1,1,1")]
    [InlineData("select column_name from (describe big)", "id")]
    [InlineData("delete from t using big where t.id = big.id", "0,0,3,2")]
    public async Task Query_OfAView_ReadsTheCurrentRows(string query, string expected)
    {
        await _bed.SqlAsync("insert into t values (9)");

        Assert.Equal(expected, await _bed.SqlAsync(query, new { tables = new { big = "big" } }));
    }

    [Fact]
    public async Task MaterializedView_OverViews_FollowsTheirRowsAndDefinitions()
    {
        await _bed.SqlAsync("create view odd as from big where id % 2 = 1");
        await _bed.SqlAsync("create materialized view m as from odd");
        await _bed.SqlAsync("insert into t values (1), (7)");
        Assert.StartsWith("append,", await _bed.RefreshAsync("m"), StringComparison.Ordinal);
        Assert.Equal("3 7", await _bed.SqlAsync("from m"));

        await _bed.SqlAsync("create or replace view big as from t");

        Assert.StartsWith("full,the view 'big' has changed", await _bed.RefreshAsync("m"), StringComparison.Ordinal);
        Assert.Equal("1 1 3 7", await _bed.SqlAsync("from m"));
        Assert.StartsWith("none,", await _bed.RefreshAsync("m"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("create view big as select 1", "The view 'big' already exists")]
    [InlineData("create view t as select 1", "'t' is a table, not a view")]
    [InlineData("create table big as select 1", "'big' is a view, so it cannot hold rows")]
    [InlineData("create materialized view big as select 1", "'big' is a view, so it cannot hold rows")]
    [InlineData("insert into big values (1)", "'big' is a view, which only SQL queries read")]
    [InlineData("drop table big", "write DROP VIEW")]
    [InlineData("create or replace view big as from big", "cannot read itself")]
    [InlineData("create view other as\n select nothing from t", "ine 2, column 9")]
    [InlineData("from big at (version => 0)", "The view big has no versions")]
    public async Task Statement_ThatDoesNotFitAView_IsRejected(string sql, string expected) =>
        Assert.Contains(expected, await _bed.RejectionAsync(sql), StringComparison.Ordinal);

    [Fact]
    public async Task Readers_OtherThanSql_NeverTakeItForAnEmptyTable()
    {
        var error = await Assert.ThrowsAsync<DatasetNotFoundException>(() => _bed.Get<DatasetCatalog>().OpenAsync("big", default));

        Assert.Contains("is a view", error.Message, StringComparison.Ordinal);
        Assert.Contains(
            "cannot hold rows", await _bed.SqlAsync("select 1", new { output = new { dataset = "big" } }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_WhoseSpecLacksTheViewsSources_DoesNotReadThem() =>
        Assert.Contains(
            "Submit it again", await _bed.RefusedAsync("from big", new { tables = new { big = "big" } }), StringComparison.Ordinal);

    [Fact]
    public async Task Drop_FreesTheName()
    {
        await _bed.SqlAsync("drop view big");

        Assert.Equal("1,0,0,0", await _bed.SqlAsync("create table big as select 1"));
    }
}
