using Pipeline.Tests.Batch.Views;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>No way of writing publishes rows that fail their checks.</summary>
public sealed class OutputCheckTests : IAsyncLifetime
{
    private const string Good = "1,1,new 2,-,-";

    private static readonly string[] s_checks =
        ["unique (id)", "id is not null", "status in ('new', 'paid')", "customer references c (id)"];

    private readonly BatchBed _bed = new();

    public async ValueTask InitializeAsync()
    {
        await _bed.SqlAsync("create table c as select 1 as id");
        await _bed.SqlAsync(
            "create table t as from (values (1, 1, 'new'), (2, null, null)) v(id, customer, status)", new { checks = s_checks });
    }

    public ValueTask DisposeAsync()
    {
        _bed.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("insert into t values (2, 1, 'new')", "'unique (id)' fails for 1 key: id = 2")]
    [InlineData("update t set id = null", "'id is not null' fails for 2 rows, such as id = NULL")]
    [InlineData("create or replace table t as select * replace ('lost' as status) from t", "2 rows, such as id = 1, status = lost")]
    [InlineData("merge into t using (select 3 id, 7 customer, 'paid' status) using (id) when not matched then insert *",
        "1 row: customer = 7")]
    public async Task Statement_WithBadRows_WritesNothing(string statement, string expected)
    {
        Assert.Contains(expected, await _bed.SqlAsync(statement, new { checks = s_checks }), StringComparison.Ordinal);

        Assert.Equal(Good, await _bed.SqlAsync("from t"));
        Assert.Equal("1,0,0,1", await _bed.SqlAsync("insert into t values (3, 1, 'paid')", new { checks = s_checks }));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Output_WithBadRows_IsNotCreated()
    {
        var fields = new { checks = s_checks, output = new { dataset = "u" } };

        Assert.Contains("2 keys, such as id = 1", await _bed.SqlAsync("from t union all from t", fields), StringComparison.Ordinal);

        Assert.Contains("There is no dataset 'u'", await _bed.RejectionAsync("from u"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task View_KeepsItsLastGoodRows_AndIsCheckedAlsoWithNothingNew()
    {
        const string Define = "create or refresh materialized view m as from t";
        await _bed.SqlAsync(Define, new { checks = s_checks });
        Assert.Contains("fails for 1 row", await _bed.SqlAsync(Define, new { checks = (string[])["id > 1"] }), StringComparison.Ordinal);
        await _bed.SqlAsync("insert into t values (1, 1, 'paid')");

        Assert.Contains("1 key: id = 1", await _bed.SqlAsync(Define, new { checks = s_checks }), StringComparison.Ordinal);

        Assert.Equal(Good, await _bed.SqlAsync("from m"));
        await _bed.SqlAsync("update t set id = 3 where status = 'paid'");
        await _bed.RefreshAsync("m");
        Assert.Equal($"{Good} 3,1,paid", await _bed.SqlAsync("from m"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("(3, 7, 'paid')", "", "1 row: customer = 7")]
    [LongData("(1, 1, 'paid')", "full", "1 key: id = 1")]
    [LongData("(3, 1, 'lost')", "", "status = lost")]
    public async Task View_WithChecksInItsSpecAndItsSql_HasThemAtEveryRefresh(string row, string option, string expected)
    {
        await _bed.SqlAsync(
            "create materialized view m check (unique (id)) check (customer references c (id)) as from t", new { checks = s_checks[2..3] });
        await _bed.SqlAsync((await _bed.SqlAsync("show create view m")).Replace("CREATE", "CREATE OR REPLACE", StringComparison.Ordinal));
        await _bed.RefreshAsync("m", "full");
        await _bed.SqlAsync($"insert into t values {row}");

        Assert.Contains(expected, await _bed.RefreshAsync("m", option), StringComparison.Ordinal);
        Assert.Equal(Good, await _bed.SqlAsync("from m"));

        var run = await _bed.BeginAsync("create or refresh materialized view m as from t");
        var redefined = await _bed.Activities.RunFinalTask(run, default);
        Assert.Contains("m: The new definition removes the check 'unique (id)'.", redefined.Report.Warnings!);
        Assert.Equal(await _bed.SqlAsync("from t"), await _bed.SqlAsync("from m"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("create table u as from t", "unique (nothing)", "/checks/0: ")]
    [InlineData("create table u as from t", "id > 0) or (true", "/checks/0: Invalid SQL: expected the end of the check")]
    [InlineData("create table u as from t", "id references \"../x\"", "/checks/0: ")]
    [InlineData("from t", "id > 0", "/checks: Checks guard the rows that a job writes")]
    public async Task Check_ThatIsNotValid_IsRejectedBeforeTheJobRuns(string sql, string check, string expected) => Assert.Contains(
        expected, await _bed.RefusedAsync(sql, new { tables = new { t = "t" }, checks = new[] { check } }), StringComparison.Ordinal);
}
