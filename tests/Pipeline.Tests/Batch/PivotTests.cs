using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Batch;

/// <summary>PIVOT without a list of values gives DuckDB's columns and rows.</summary>
public sealed class PivotTests : IDisposable
{
    private const string Sales = """
        select n % 3 as shop, [2, 10, 1, null][1 + n % 4] as year, ['it''s', 'a "b"', 'Zoë', ''][1 + n % 5] as item, n as amount,
               date '2026-12-01' + (n % 2)::int as day
        from range(60) r(n)
        """;

    private readonly BatchBed _bed = new();

    public PivotTests()
    {
        _bed.Add("sales/a.parquet", $"from ({Sales}) where amount < 30");
        _bed.Add("sales/b.parquet", $"from ({Sales}) where amount >= 30");
        _bed.Duck.Run($"create table sales as {Sales}");
    }

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("pivot sales on year using sum(amount) group by shop")]
    [LongData("PIVOT (select shop, item from sales where item <> '') ON item -- the end")]
    [LongData("pivot sales on year, day using sum(amount) as total, max(amount) as top group by shop order by shop limit 2")]
    [InlineData("pivot sales on year in (1, 2), day using count(*) group by shop")]
    [LongData("pivot sales on year || '-' || month(day) using min(amount) group by shop")]
    [LongData("pivot sales join (values (1, 'one'), (2, 'two')) s(id, name) on id = shop on name using sum(amount) group by year")]
    [InlineData("with a as (from sales where shop > 0), b as (pivot a on year using sum(amount) group by shop) select \"10\" from b")]
    [LongData("pivot (pivot sales on year using sum(amount) group by shop, day) on day using sum(\"2\") group by shop")]
    [LongData("pivot sales on year using count(*) group by shop union all by name pivot sales on day using count(*) group by shop")]
    [InlineData("pivot (from sales pivot (sum(amount) for year in (1, 2) group by shop, day)) on day using sum(\"1\") group by shop")]
    [LongData("pivot (select shop, null::int as year from sales) on year")]
    public async Task Pivot_WithoutValues_EqualsDuckDb(string query)
    {
        _bed.Duck.Run($"create table expected as {query}");

        var result = await _bed.SqlAsync($"create table actual as {query}", new { options = new { taskSize = "1KB" } });

        Assert.Matches(@"^\d+,0,0,0$", result);
        const string Names = "select column_name from ";
        Assert.Equal(Expected($"{Names}(describe expected)"), await _bed.SqlAsync($"{Names}(describe actual)"));
        Assert.Equal(Expected("select coalesce(columns(*)::varchar, '-') from expected"), await _bed.SqlAsync("from actual"));
    }

    [Fact]
    public async Task Pivot_WithAParameter_HasTheValuesOfThoseRows() => Assert.Equal("15,15", await _bed.SqlAsync(
        "pivot (select year from sales where year < $limit) on year", new { parameters = new { limit = 5 } }));

    [Theory]
    [InlineData("pivot (from range(6000) r(n)) on n", "over 5,000 columns")]
    [InlineData("pivot sales on yaer", "yaer")]
    [InlineData("pivot (from read_csv('/etc/passwd')) on column0", "read_csv is not allowed")]
    [InlineData("pivot sales on year in (select 1)", "cannot come from a subquery")]
    public async Task Pivot_ThatCannotRun_IsRefused(string query, string reason) =>
        Assert.Contains(reason, await _bed.RefusedAsync(query, new { tables = new { sales = "sales" } }), StringComparison.Ordinal);

    private string Expected(string query) =>
        string.Join(' ', _bed.Duck.Rows(query).Select(row => string.Join(',', row)).Order(StringComparer.Ordinal));
}
