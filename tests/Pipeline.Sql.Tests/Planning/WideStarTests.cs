using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>Finding the columns that a star needs binds the query a bounded number of times; each time reads the schema twice.</summary>
public sealed class WideStarTests
{
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("from t", 200, 8)]
    [InlineData("from u union all from t", 200, 8)]
    [InlineData("select count(*) from (from u union all from t)", 200, 60)]
    [InlineData("select sum(t7) from (from t)", 1, 8)]
    public async Task Plan_StarOverAWideTable_ReadsTheSchemaAFewTimes(string sql, int read, int passes)
    {
        var columns = Columns("t");

        var plan = await new QueryPlanner().PlanAsync(sql, [new("t", columns), new("u", Columns("u"))], null, default);

        Assert.Equal(read, plan.Reads[0].Columns.Count);
        Assert.InRange(columns.Passes, 1, passes);
    }

    private static CountingList<ColumnSchema> Columns(string prefix) =>
        new(Enumerable.Range(0, 200).Select(i => new ColumnSchema($"{prefix}{i}", "BIGINT")));
}
