using CsCheck;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>
/// Random queries that nest operators over the three tables of <see cref="ShuffleTables"/>. Every one can be partitioned.
/// </summary>
internal static class LargeTableQueryGen
{
    private const int Depth = 2;

    private static Gen<string> Table { get; } = Gen.OneOf("a", "b", "c");

    private static Gen<string> Key { get; } = Gen.OneOf("k", "k", "i", "s", "n");

    private static Gen<string> Condition { get; } = Gen.OneOf(
        "@.k = 1", "@.s = 'a'", "@.n % 3 <> 0", "@.i > 2", "@.k IS NULL", "@.n BETWEEN 3 AND 20",
        "(@.k = 2 OR @.s IS NULL)", "@.i IN (1, 2)");

    /// <summary>Whole queries.</summary>
    public static Gen<GeneratedQuery> Query { get; } =
        from rows in Relation(Depth)
        from shape in Gen.Int[0, 3]
        select new GeneratedQuery(shape switch
        {
            0 => $"SELECT count(*), sum(n), count(k), max(s) FROM {rows.Sql} x",
            1 => $"SELECT * FROM {rows.Sql} x ORDER BY ALL",
            2 => $"SELECT s, n FROM {rows.Sql} x WHERE k = 1",
            _ => $"SELECT * FROM {rows.Sql} x",
        }, shape < 2, rows.Features);

    /// <summary>What must have been generated at least once.</summary>
    public static IReadOnlyList<string> Features { get; } = [.. Shapes("l", "r", "k", "k", "true").Select(shape => shape.Feature)];

    // A table or subquery with the columns n, k, i and s.
    private static Gen<(string Sql, IReadOnlyList<string> Features)> Relation(int depth)
    {
        var scan = Gen.Select(Table, Condition, Gen.Bool, (table, condition, isFiltered) =>
            ($"(SELECT n, k, i, s FROM {table}{(isFiltered ? $" WHERE {condition.Replace("@", table, StringComparison.Ordinal)}" : "")})",
                (IReadOnlyList<string>)[]));
        if (depth == 0) return scan;
        var input = Gen.Frequency((1, scan), (2, Relation(depth - 1)));
        return from left in input
               from right in input
               from key in Key
               from other in Key
               from condition in Condition
               from shape in Gen.OneOf(Shapes(left.Item1, right.Item1, key, other, condition))
               select ($"({shape.Sql})", (IReadOnlyList<string>)[shape.Feature, .. left.Item2, .. right.Item2]);
    }

    private static (string Feature, string Sql)[] Shapes(string left, string right, string key, string other, string condition)
    {
        var (ofLeft, ofRight) = (condition.Replace('@', 'l'), condition.Replace('@', 'r'));
        var on = $"l.{key} = r.{key}";
        const string Mixed = "SELECT l.n, r.k, l.i, coalesce(r.s, l.s) AS s";
        return
        [
            ("inner join", $"{Mixed} FROM {left} l, {right} r WHERE {on} AND {ofRight}"),
            ("cyclic join", $"{Mixed} FROM {left} l, {right} r, c WHERE {on} AND l.n = c.n AND r.{other} = c.{other}"),
            ("left join", $"{Mixed} FROM {left} l LEFT JOIN {right} r ON {on} AND {ofRight}"),
            ("filtered left join", $"{Mixed} FROM {left} l LEFT JOIN {right} r ON {on} WHERE {ofRight}"),
            ("full join", $"{Mixed} FROM {left} l FULL JOIN {right} r ON {on} AND l.{other} = r.{other}"),
            ("null-safe join", $"{Mixed} FROM {left} l JOIN {right} r ON l.{key} IS NOT DISTINCT FROM r.{key} AND {ofLeft}"),
            ("join on coalesce", $"{Mixed} FROM {left} l LEFT JOIN {right} r ON coalesce(l.k, 0) = coalesce(r.i, 1)"),
            ("join on other types", $"{Mixed} FROM {left} l JOIN {right} r ON l.k = r.i / 2"),
            ("join in a disjunction", $"{Mixed} FROM {left} l, {right} r WHERE ({on} AND {ofLeft}) OR ({on} AND {ofRight})"),
            ("anti join", $"SELECT * FROM (SELECT * FROM {left} l WHERE {ofLeft}) l ANTI JOIN {right} r ON {on}"),
            ("asof join", $"SELECT l.n, l.k, r.i, l.s FROM {left} l ASOF LEFT JOIN {right} r ON {on} AND l.i >= r.i"),
            ("lateral join", $"SELECT l.n, l.k, r.i, l.s FROM {left} l, (SELECT max(r.i) AS i FROM {right} r WHERE {on}) r"),
            ("exists or exists", $"SELECT * FROM {left} l WHERE EXISTS (FROM {right} r WHERE {on} AND {ofRight})"
                + $" OR EXISTS (FROM c r WHERE l.{other} = r.{other} AND r.n < 3)"),
            ("in", $"SELECT * FROM {left} l WHERE l.{key} IN (SELECT r.{key} FROM {right} r WHERE {ofRight})"),
            ("in of rows", $"SELECT * FROM {left} l WHERE (l.k, l.s) IN (SELECT r.k, r.s FROM {right} r)"),
            ("in as a value",
                $"SELECT n, (l.{key} NOT IN (SELECT r.{key} FROM {right} r WHERE {ofRight}))::INTEGER AS k, i, s FROM {left} l"),
            ("correlated aggregate", $"SELECT n, k, (SELECT count(*) FROM {right} r WHERE {on} AND r.n <> l.n) AS i, s FROM {left} l"),
            ("scalar subquery", $"SELECT * FROM {left} l WHERE l.n > (SELECT min(r.n) FROM {right} r WHERE {ofRight})"),
            ("aggregated ctes", $"WITH l AS (SELECT k, sum(n)::BIGINT AS n FROM {left} x GROUP BY k),"
                + $" r AS (SELECT k, max(i) AS i, min(s) AS s FROM {right} x GROUP BY k) SELECT n, k, i, s FROM l JOIN r USING (k)"),
            ("cte read twice", $"WITH u AS (SELECT count(*) AS n, k, i, s FROM (FROM {left} x UNION ALL FROM {right} x) GROUP BY ALL)"
                + $" {Mixed} FROM u l, u r WHERE {on} AND {ofLeft} AND r.n < 3"),
            ("union all", $"FROM {left} x UNION ALL FROM {right} x"),
            ("union", $"FROM {left} x UNION SELECT 1, k, NULL, s FROM {right} x"),
            ("except", $"FROM {left} x EXCEPT ALL FROM {right} x"),
            ("rollup", $"SELECT count(*) AS n, k, grouping(k, s) + median(i)::BIGINT AS i, s FROM {left} x GROUP BY ROLLUP (k, s)"),
            ("distinct aggregates",
                $"SELECT count(DISTINCT n) AS n, k, count(DISTINCT i) FILTER ({ofLeft}) AS i, max(s) AS s FROM {left} l GROUP BY k"),
            ("distinct totals", $"SELECT count(DISTINCT s) AS n, min(k) AS k, sum(DISTINCT i)::BIGINT AS i, 'a' AS s FROM {left} l"),
            ("windows on two keys",
                $"SELECT count(*) OVER (PARTITION BY {key}) AS n, k, max(i) OVER (PARTITION BY {other}) AS i, s FROM {left} x"),
            ("top rows", $"FROM {left} x ORDER BY ALL LIMIT 5"),
        ];
    }
}
