using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

public sealed class NullsLastExtremesTests
{
    [Theory]
    [InlineData("arg_min_nulls_last(n, i)", 10)]
    [InlineData("ARG_MAX_NULLS_LAST(n, -i)", 10)]
    [InlineData("arg_min_nulls_last(n, i) FILTER (n < 5)", 1)]
    [InlineData("arg_max_nulls_last(n, i, 2)[2]", 1)]
    public async Task Call_OverAUnionWhoseFirstPartHasOnlyNullKeys_GivesTheRowOfTheExtreme(string call, int expected)
    {
        var sql = $"SELECT {call} FROM (SELECT k, NULL::INT AS i, 1 AS n FROM (VALUES ('a')) v(k) "
            + "UNION ALL FROM (VALUES ('a', 1, 10))) GROUP BY k";

        var plan = await new QueryPlanner().PlanAsync(sql, [], null, default);

        using var session = DuckDbSession.Open();
        Assert.Equal(expected, session.Read(plan.Sql, reader => reader.Read() ? reader.GetInt32(0) : -1));
    }
}
