using Pipeline.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Sql;

/// <summary>Moving nested CTEs to the top of a query keeps the query's result.</summary>
public sealed class NestedCtesTests
{
    private const int MaxCount = 4;

    [Theory]
    [InlineData("from (with a as (select n + 1 as n from t) from a)")]
    [InlineData("with a as (with b(m) as materialized (select n * 2 from t) from b) select m from a")]
    [InlineData("with a as (select n + 1 as n from t) from (with b as (from a), c as (select -n from b) from c)")]
    [InlineData("from (with a as (from t) from (with b as (with c as (select n + 5 from a) from c) from b))")]
    [InlineData("with a as (with b as (from t) from b), t as (select 9) from a union all from t")]
    [InlineData("from (with t as (select n * 3 as n from t) -- tripled\n from t)")]
    [InlineData("select n from t where n in (with a as (select 2) from a) and '( with' <> ''")]
    public void Hoist_KeepsTheResult(string query)
    {
        using var duck = new DuckDb();
        duck.Run("create table t as select range as n from range(4)");

        var hoisted = NestedCtes.Hoist(query, MaxCount);

        Assert.False(NestedCtes.Exist(hoisted), hoisted);
        Assert.Equal(duck.Rows(query), duck.Rows(hoisted));
    }

    [Theory]
    [InlineData("from t, (with t as (select 1) from t)")]
    [InlineData("with a as (from t) from (with \"A\" as (select 1) from a)")]
    [InlineData("from (with a as (select 1) from a), (with a as (select 2) from a)")]
    [InlineData("from (with recursive r(n) as (select 1 union all select n + 1 from r where n < 3) from r)")]
    [InlineData("from (with a as (from t), b as (from a), c as (from b), d as (from c), e as (from d) from e)")]
    [InlineData("from (with a as from t)")]
    [InlineData("select now()::timestamp with time zone")]
    public void Hoist_OfAQueryThatCannotOrNeedNotChange_ReturnsTheQuery(string query) =>
        Assert.Equal(query, NestedCtes.Hoist(query, MaxCount));
}
