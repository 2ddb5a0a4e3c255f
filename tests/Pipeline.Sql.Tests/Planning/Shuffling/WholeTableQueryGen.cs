using CsCheck;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>Random queries over table a of <see cref="ShuffleTables"/> whose values depend on many or all of its rows.</summary>
internal static class WholeTableQueryGen
{
    // A sum of infinities or NaN has no order of its own, and n is unique.
    private static Gen<string> Key { get; } = Gen.OneOf("k", "i", "s", "x", "d", "t", "li", "st", "n % 4", "any1");

    private static Gen<string> Order { get; } = Gen.Select(
        Key, Gen.OneOf("", " DESC", " NULLS FIRST", " DESC NULLS FIRST"), Gen.OneOf("", ", i DESC"), (key, way, more) => key + way + more);

    private static Gen<string> Partition { get; } = Gen.OneOf("", "", "PARTITION BY k ", "PARTITION BY s, k % 2 ");

    private static Gen<string> Rows { get; } =
        Gen.OneOf("a", "a", "(FROM a WHERE n % 5 <> 1)", "(FROM a WHERE n < 9 UNION ALL FROM a WHERE n >= 9)");

    private static Gen<string> Aggregate { get; } = Gen.OneOf(
        "count(*)", "count(s)", "sum(i)", "sum(d) FILTER (n > 3)", "avg(i)", "min(s)", "max(x)", "max(li)", "min(t) FILTER (k = 1)");

    private static Gen<(string Feature, string Sql)> Window { get; } =
        from order in Order
        from partition in Partition
        from aggregate in Aggregate
        from offset in Gen.Int[1, 7]
        from value in Gen.OneOf("s", "li", "any2", "i + 1")
        let peers = $"OVER ({partition}ORDER BY {order})"
        let rows = $"OVER ({partition}ORDER BY {order}, n"
        from call in Gen.OneOf(
            ("rank", $"rank() {peers}"), ("dense_rank", $"dense_rank() {peers}"), ("percent_rank", $"percent_rank() {peers}"),
            ("cume_dist", $"cume_dist() {peers}"), ("row_number", $"row_number() {rows})"), ("ntile", $"ntile({offset * offset}) {rows})"),
            ("lag", $"lag({value}, {offset}) {rows})"), ("lead", $"lead({value}, {offset}) {rows})"),
            ("lag with a default", $"lag(i, {offset}, n) {rows})"), ("total up to peers", $"{aggregate} {peers}"),
            ("running total", $"{aggregate} {rows} ROWS UNBOUNDED PRECEDING)"),
            ("whole frame", $"{aggregate} {rows} ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)"),
            ("total", $"{aggregate} OVER ({partition})"), ("distinct total", $"count(DISTINCT i) OVER ({partition})"))
        select call;

    private static Gen<GeneratedQuery> Windows { get; } =
        from calls in Window.Array[1, 3]
        from rows in Rows
        from isJoined in Gen.Frequency((4, Gen.Const(false)), (1, Gen.Const(true)))
        let sql = $"SELECT n, k, {string.Join(", ", calls.Select((call, i) => $"{call.Sql} AS w{i}"))} FROM {rows}"
        select new GeneratedQuery(
            isJoined ? $"SELECT w.* FROM ({sql}) w JOIN b ON w.k = b.k AND b.n = 2" : sql, false, [.. calls.Select(call => call.Feature)]);

    private static Gen<GeneratedQuery> Others { get; } =
        from rows in Rows
        from groups in Gen.OneOf("", "k, ")
        from fraction in Gen.OneOf("0", "0.1", "0.3", "0.5", "0.75", "1", "3e-1", "[0.25, 0.9]")
        from value in Gen.OneOf("i", "d", "t", "s", "n / 7")
        from query in Gen.OneOf(Shapes(rows, groups, fraction, value))
        select new GeneratedQuery(query.Sql, false, [query.Feature]);

    public static Gen<GeneratedQuery> Query { get; } = Gen.Frequency((2, Windows), (1, Others));

    /// <summary>What must have been generated at least once.</summary>
    public static IReadOnlyList<string> Features { get; } =
    [
        "rank", "dense_rank", "percent_rank", "cume_dist", "row_number", "ntile", "lag", "lead", "lag with a default", "total up to peers",
        "running total", "whole frame", "total", "distinct total", .. Shapes("", "", "", "").Select(shape => shape.Feature),
    ];

    private static (string Feature, string Sql)[] Shapes(string rows, string groups, string fraction, string value) =>
    [
        ("median", $"SELECT {groups}median({value}), median(n) FILTER (i > 2), count(*) FROM {rows} GROUP BY ALL"),
        ("discrete quantile", $"SELECT {groups}quantile_disc({value}, {fraction}) FROM {rows} GROUP BY ALL"),
        ("continuous quantile", $"SELECT {groups}quantile_cont(n / 7, {fraction}), quantile_cont(i, {fraction}) FROM {rows} GROUP BY ALL"),
        ("quantiles of any type", $"SELECT {groups}median(li), quantile_disc(st, {fraction}), quantile_disc(any1, 0.5), count(DISTINCT s)"
            + $" FROM {rows} GROUP BY ALL"),
        ("ordered first", $"SELECT {groups}first(any1 ORDER BY {value} DESC, n), last(s ORDER BY x NULLS FIRST, n) FILTER (i > 2)"
            + $" FROM {rows} GROUP BY ALL"),
        ("extremes with nulls", $"SELECT {groups}arg_max_null(s, n + 100 * i), arg_min_null(any1, n) FILTER (i > 2),"
            + $" arg_min_nulls_last(i, n + i * 100), arg_max_nulls_last(s, n) FILTER (i > 3) FROM {rows} GROUP BY ALL"),
        ("hyperloglog", $"SELECT {groups}approx_count_distinct(n), approx_count_distinct(any1) FILTER (i > 1) FROM {rows} GROUP BY ALL"),
        ("pivot", $"FROM (SELECT {groups}s, i FROM {rows}) PIVOT (sum(i), count(*) AS c FOR s IN ('a', 'ä' AS e, 'none', NULL))"),
        ("wide pivot", $"PIVOT {rows} ON n % 7 IN (0, 1, 2, 3, 4, 9), i IN (0, 1, 2, 3) USING count(s), max({value}) GROUP BY k"),
        ("unpivot", $"UNPIVOT (SELECT n, k, i FROM {rows}) ON k, i"),
    ];
}
