using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Batch;

/// <summary>An aggregate in a subquery that reads only outer columns belongs to the outer query.</summary>
public sealed class OuterAggregateTests
{
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("exists (select 1 from t y where y.n = sum(x.n))")]
    [InlineData("not exists (select 1 from t y where y.n = sum(x.n))")]
    [InlineData("n in (select y.n from t y where y.n = sum(x.n))")]
    [InlineData("(select count(*) from t y where y.n >= sum(x.n)) > 1")]
    [InlineData("exists (select 1 from t y join t z on y.n = z.n and z.n = sum(x.n))")]
    [InlineData("exists (select 1 from t y where y.n in (select z.n from t z where z.n = sum(x.n)))")]
    [InlineData("exists (select 1 from t y where y.n = x.n + grouping(x.n) + 1)")]
    [InlineData("(select max(y.n + sum(x.n)) from t y) > 14")]
    public async Task Having_WithAnOuterAggregateInASubquery_IsDuckDbsWhenShuffled(string condition)
    {
        using var bed = new BatchBed();
        bed.Add("t/a.parquet", "select unnest([2, 2, 3, 6]) as n");
        bed.Add("t/b.parquet", "select unnest([4, 6, 9]) as n");
        var sql = $"select n from t x group by n having {condition}";
        var expected = bed.Duck.Rows($"with t as (from '{bed.Folder["datasets", "t"]}/*.parquet') {sql} order by n");

        var rows = await bed.SqlAsync(sql, new { options = new { taskSize = "1KB", shufflePartitions = 3 } });

        Assert.Equal(string.Join(' ', expected.Select(row => row[0])), rows);
    }
}
