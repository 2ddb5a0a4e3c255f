using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>The work on a query grows with its columns, and not with their square.</summary>
public sealed class WideQueryTests
{
    [Fact]
    public async Task Plan_StagesLongerThanAQueryMayBe_IsSplit()
    {
        var columns = Enumerable.Range(0, 700).Select(i => new ColumnSchema($"{new string('x', 200)}{i}", "BIGINT")).ToList();

        var plan = await new QueryPlanner().PlanAsync("from t order by 1", [new TableSchema("t", columns)], "t", default);

        Assert.Null(plan.Reason);
        Assert.True(plan.Split!.Blocks[0].PartialSql.Length > SqlParser.MaxTokens);
    }

    [Theory]
    [InlineData("sum(c#)")]
    [InlineData("count(*) filter (where k = #)")]
    [InlineData("max(case when k = 'v#' then x end)")]
    public async Task IndexOf_ManyAggregates_ComparesOnlyEqualOnes(string template)
    {
        var items = Enumerable.Range(0, 100).Select(i => template.Replace("#", $"{i}", StringComparison.Ordinal)).ToList();
        using var binder = new QueryBinder([]);
        var select = await binder.Parser.ParseAsync($"select {string.Join(", ", items.Concat(items.Select(i => $"{i} as a")))}", default);
        var list = new ExpressionList();
        select.Objects("select_list").Take(100).ToList().ForEach(list.Add);

        Assert.Equal(Enumerable.Range(0, 100), select.Objects("select_list").Skip(100).Select(list.IndexOf));
        Assert.InRange(list.DistinctBy(ExpressionList.Hash).Count(), 98, 100);
    }

    [Fact]
    public void WithStoredNames_OneNameManyTimes_NumbersThemWithoutStartingOver()
    {
        List<ColumnSchema> columns = [new("a_2", "BIGINT"), .. Enumerable.Repeat(new ColumnSchema("a", "BIGINT"), 2_000)];
        var before = GC.GetAllocatedBytesForCurrentThread();

        var stored = ParquetCarrier.WithStoredNames(columns);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2_000 * columns.Count);
        Assert.Equal(["a_2", "a", "a_1", "a_3"], stored.Take(4).Select(c => c.Name));
        Assert.Equal("a_2000", stored[^1].Name);
    }
}
