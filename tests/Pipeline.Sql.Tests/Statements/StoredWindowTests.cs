using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>What queries over stored events may do with windows beyond what a stream's query may. That both agree is StoredWindowPropertyTests' matter.</summary>
public sealed class StoredWindowTests
{
    private static readonly TableSchema[] Tables =
    [
        new("trades", [new("symbol", "VARCHAR"), new("size", "BIGINT"), new("time", "TIMESTAMP")]),
        new("names", [new("symbol", "VARCHAR"), new("name", "VARCHAR")]),
    ];

    private const string Rows =
        """
        CREATE TABLE trades AS SELECT symbol, CAST(size AS BIGINT) AS size, CAST('2026-01-01 ' || time AS TIMESTAMP) AS time
          FROM (VALUES ('a', 1, '12:00:10'), ('a', 2, '12:00:20'), ('b', 3, '12:00:10'), ('a', 4, '12:01:30'), ('a', 5, '12:05:00'), ('a', 6, NULL)) AS t(symbol, size, time);
        CREATE TABLE names AS SELECT * FROM (VALUES ('a', 'Ay'), ('b', 'Bee')) AS t(symbol, name)
        """;

    [Theory]
    // Any time will do, and events without one do not count.
    [InlineData("select window_start, count(*) from trades group by tumble(time, '1 minute') order by 1", "12:00:00 3|12:01:00 1|12:05:00 1")]
    [InlineData("select window_start, count(*) from (select cast(time as varchar) as time from trades) group by tumble(time, '1 minute') order by 1", "12:00:00 3|12:01:00 1|12:05:00 1")]
    [InlineData("select window_start, count(*) from trades group by tumble(time + interval 1 hour, '5 minutes') order by 1", "13:00:00 4|13:05:00 1")]
    // Keys may be positions and aliases.
    [InlineData("select upper(symbol) as s, window_end, count(*) from trades group by s, session(time, '2 minutes') order by all", "A 12:03:30 3|A 12:07:00 1|B 12:02:10 1")]
    [InlineData("select upper(symbol), window_end, count(*) from trades group by 1, sliding(time, '1 minute') having count(*) > 1", "A 12:00:20 2")]
    [InlineData("select window_start, symbol, count(*) from trades group by 1, 2, session(time, '2 minutes') order by all", "12:00:10 a 3|12:00:10 b 1|12:05:00 a 1")]
    [InlineData("select name, window_start, count(*) from trades t join names n on n.symbol = t.symbol group by n.name, session(t.time, '2 minutes') order by all", "Ay 12:00:10 3|Ay 12:05:00 1|Bee 12:00:10 1")]
    // LIMIT and DISTINCT are each window's; a SELECT around sees all of them.
    [InlineData("select window_start, symbol, sum(size) as size from trades group by symbol, tumble(time, '1 minute') order by size desc limit 1", "12:00:00 a 3|12:01:00 a 4|12:05:00 a 5")]
    [InlineData("select * from (select window_start, symbol, sum(size) as size from trades group by symbol, tumble(time, '1 minute')) order by size desc limit 1", "12:05:00 a 5")]
    [InlineData("select distinct symbol from trades group by symbol, tumble(time, '1 minute') order by symbol", "a|b|a|a")]
    // Windows of windows, in CTEs, subqueries and set operations.
    [InlineData("with m as (select window_start as minute, count(*) as n from trades group by tumble(time, '1 minute')) select window_start, max(n) from m group by tumble(minute, '5 minutes') order by 1", "12:00:00 3|12:05:00 1")]
    [InlineData("select window_end, max(window_end), sum(n) from (select window_end, count(*) as n from trades group by tumble(time, '1 minute')) group by tumble(window_end, '5 minutes') order by 1", "12:05:00 12:02:00 4|12:10:00 12:06:00 1")]
    [InlineData("select symbol from trades group by symbol, tumble(time, '1 minute') having window_start > '2026-01-01 12:04:00' union all select 'z'", "a|z")]
    // Columns may be called like windows.
    [InlineData("select hop, count(*) as session from (select symbol as hop, size as tumble from trades) group by hop order by hop", "a 5|b 1")]
    public async Task Windows_InAQuery_GroupStoredEvents(string sql, string expected)
    {
        using var session = DuckDbSession.Open();
        session.Execute(Rows);

        var plan = await PlanAsync(sql);

        var rows = (await session.ReadRowsAsync(plan.Sql, plan.Result, 100, CancellationToken.None)).Rows;
        Assert.Equal(expected, string.Join('|', rows.Select(r => r.Trim('[', ']').Replace("\"", "", StringComparison.Ordinal).Replace("2026-01-01 ", "", StringComparison.Ordinal).Replace(',', ' '))));
    }

    [Theory]
    [InlineData("select tumble(time, '1 minute') from trades",
        "tumble(…) is only allowed as a GROUP BY item of its own. Use GROUP BY …, tumble(time, '1 minute'); "
            + "elsewhere use window_start and window_end. (line 1, column 8)")]
    [InlineData("select count(*) from trades group by tumble(time, '1 minute'), session(time, '1 minute')",
        "GROUP BY has 2 windows, but session cannot be combined. Write a SELECT for each. (line 1, column 64)")]
    [InlineData("select count(*) from trades tablesample 10% group by session(time, '1 minute')",
        "session scans the events twice, and a sample would differ between scans. Filter on a hash of a column: WHERE hash(id) % 100 = 0. (line 1, column 54)")]
    [InlineData("select count(*) from trades where random() < 0.5 group by session(time, '1 minute')",
        "session scans the events twice, and a sample would differ between scans. Filter on a hash of a column: WHERE hash(id) % 100 = 0. (line 1, column 59)")]
    [InlineData("select symbl,\ncount(*) from trades group by tumble(time, '1 minute')", "(line 1, column 8)")]
    [InlineData("select count(*)\nfrom trades where sise > 1 group by session(time, '1 minute')", "(line 2, column 19)")]
    [InlineData("select count(*) from trades where window_start > time group by tumble(time, '1 minute')",
        "the events have no such columns. Filter on them in HAVING, and omit them from GROUP BY. (line 1, column 35)")]
    public async Task Windows_ThatAreWrong_AreFaultsWithTheirPlace(string sql, string expected) =>
        Assert.EndsWith(expected, (await Assert.ThrowsAsync<SqlException>(() => PlanAsync(sql))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Windows_NextToEachOther_AreCountedInManyTasks()
    {
        var plan = await PlanAsync("select symbol, window_start, sum(size) from trades group by symbol, tumble(time, '1 minute')");

        Assert.Equal(ScanBlockKind.Aggregate, Assert.Single(plan.Split!.Blocks).Kind);
    }

    private static Task<QueryPlan> PlanAsync(string sql) => new QueryPlanner().PlanAsync(sql, Tables, "trades", CancellationToken.None);
}
