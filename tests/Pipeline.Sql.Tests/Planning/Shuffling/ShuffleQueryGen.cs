using CsCheck;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>Random queries that need rows of several tables, or of several tasks, in one place.</summary>
internal static class ShuffleQueryGen
{
    private static Gen<string> Key { get; } = Gen.OneOf("k", "k", "i", "s", "x", "d", "t", "li", "st", "iv", "any1", "any2");

    private static Gen<string> Residual { get; } = Gen.OneOf("", "", " AND l.n <> r.n", " AND l.n < r.n + 5", " AND r.i > 1", " AND (l.k > 2 OR r.s = 'a')");

    private static Gen<string> Where { get; } = Gen.OneOf("", "", " WHERE l.n % 3 <> 0", " WHERE l.k < 5 AND l.i IS NOT NULL", " WHERE l.k IS NULL OR l.d > 1");

    private static Gen<(string Sql, string Feature)> Join =>
        from type in Gen.OneOf("JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "SEMI JOIN", "ANTI JOIN")
        from sides in Gen.OneOf<string[]>(
            ["a l", "b r"], ["b l", "a r"], ["a l", "a r"], ["a l", "a r"], ["a l", "(SELECT * FROM b WHERE n > 2) r"], ["(SELECT k, i, s, x, d, t, li, st, iv, any1, any2, n FROM a) l", "a r"],
            ["a l", "(SELECT k, max(i) i, min(s) s, max(x) x, max(d) d, max(t) t, max(li) li, max(st) st, max(iv) iv, max(any1) any1, max(any2) any2, count(*) n FROM b GROUP BY k) r"])
        from key in Key
        from integers in Gen.Int[0, 5]
        from residual in Residual
        select ($"{sides[0]} {type} {sides[1]} ON l.{key} = r.{(integers == 0 && key == "k" ? "i" : key)}{residual}", $"{type.ToLowerInvariant()}{(sides[1] == "a r" && sides[0] == "a l" ? " with itself" : "")}");

    private static Gen<GeneratedQuery> Joins =>
        from joined in Join
        from @where in Where
        from kind in Gen.Int[0, 4]
        let columns = joined.Feature.StartsWith("semi", StringComparison.Ordinal) || joined.Feature.StartsWith("anti", StringComparison.Ordinal) ? "l.n, l.s" : "l.n, r.n AS m, l.s, r.k"
        select kind switch
        {
            0 => new GeneratedQuery($"SELECT l.k, count(*) AS c, sum(l.i), min(l.s) FROM {joined.Sql}{@where} GROUP BY l.k", false, [joined.Feature, "groups"]),
            1 => new GeneratedQuery($"SELECT count(*), count(l.n), max(l.d) FROM {joined.Sql}{@where}", true, [joined.Feature, "totals"]),
            2 => new GeneratedQuery($"SELECT DISTINCT l.k, l.t FROM {joined.Sql}{@where}", false, [joined.Feature, "distinct"]),
            3 => new GeneratedQuery($"SELECT {columns} FROM {joined.Sql}{@where} ORDER BY ALL LIMIT 7", true, [joined.Feature, "top"]),
            _ => new GeneratedQuery($"SELECT {columns} FROM {joined.Sql}{@where}", false, [joined.Feature, "rows"]),
        };

    private static Gen<GeneratedQuery> ManyJoins =>
        from second in Gen.OneOf("JOIN", "LEFT JOIN", "FULL JOIN", "ANTI JOIN")
        from first in Gen.OneOf("JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN")
        from key in Key
        from shape in Gen.Int[0, 4]
        select shape switch
        {
            0 => new GeneratedQuery($"SELECT l.n, r.n, q.n FROM a l, b r, c q WHERE l.{key} = r.{key} AND q.{key} = r.{key} AND q.n > 3", false, ["three tables by where"]),
            1 => new GeneratedQuery($"SELECT l.n, r.n, q.n FROM a l, b r, c q WHERE l.{key} = r.{key} AND q.i = r.k", false, ["three tables by two keys"]),
            2 => new GeneratedQuery($"SELECT {key}, count(*) FROM a l JOIN b r USING ({key}) LEFT JOIN c q USING ({key}) GROUP BY ALL", false, ["using"]),
            _ => new GeneratedQuery($"SELECT count(*), sum(l.n), sum(r.n) FROM a l {first} b r ON l.{key} = r.{key} {second} c q ON q.{key} = {(shape == 3 ? "l" : "r")}.{key}", true, ["three tables by outer joins"]),
        };

    // Joins by one key after another, so that joined rows are dealt out again.
    private static Gen<GeneratedQuery> Steps =>
        from first in Key
        from second in Key
        from type in Gen.OneOf("JOIN", "LEFT JOIN", "SEMI JOIN", "ANTI JOIN", "RIGHT JOIN", "FULL JOIN")
        from side in Gen.OneOf("l", "r")
        from @where in Where
        from shape in Gen.Int[0, 9]
        let joined = $"FROM a l JOIN b r ON l.{first} = r.{first} {type} c q ON {side}.{second} = q.{second}{@where}"
        let filters = @where.Length == 0 ? "" : $" AND ({@where[7..]})"
        select shape switch
        {
            0 => new GeneratedQuery($"SELECT l.n, r.s AS n, coalesce(l.k, 1) AS k {joined}", false, ["steps"]),
            1 => new GeneratedQuery($"SELECT r.k, count(*) AS c, count(DISTINCT l.n), max(l.st.b) {joined} GROUP BY r.k HAVING count(*) > (SELECT count(*) FROM a) / 20", false, ["groups of steps"]),
            2 => new GeneratedQuery($"SELECT * FROM a l, b r, c q WHERE l.{first} = r.{first} AND {side}.{second} = q.{second}{filters}", false, ["star of steps"]),
            3 => new GeneratedQuery($"SELECT n, o, m FROM (SELECT l.n, r.n AS o, q.n AS m FROM a l, b r, c q WHERE l.{first} = r.{first} AND {side}.{second} = q.{second}{filters}) AS f WHERE o > 2", false, ["steps in a subquery"]),
            4 => new GeneratedQuery($"SELECT l.n AS v, r.n AS w, row_number() OVER (PARTITION BY r.{second} ORDER BY l.n, r.n) AS p FROM a l JOIN b r ON l.{first} = r.{first}{@where}", false, ["window by another key"]),
            5 => new GeneratedQuery($"SELECT l.n, u, v FROM a l JOIN (SELECT {first}, n AS u, {second} AS w FROM b) AS r USING ({first}) LEFT JOIN (SELECT {second} AS w, n AS v FROM c) AS q USING (w){@where}", false, ["steps with using"]),
            6 => new GeneratedQuery($"SELECT l.n, r.n FROM a l LEFT JOIN b r ON l.{first} = r.{first} LEFT JOIN c q ON l.{second} = q.{second} AND q.n > 1{@where}", false, ["outer steps"]),
            7 => new GeneratedQuery($"SELECT l.n, r.n AS m, q.n AS o FROM a l, a r, a q WHERE l.{first} = r.{first} AND {side}.{second} = q.{second} AND l.n <> q.n{filters} ORDER BY m DESC, l.n, o LIMIT 9", true, ["steps over one table"]),
            8 => new GeneratedQuery($"SELECT sum(l.n), count(*) FROM a l, b r, c q WHERE l.{first} = r.{first} AND {side}.{second} = q.{second} AND EXISTS (SELECT 1 FROM b e WHERE e.{first} = l.{first} AND e.n <> r.n){filters}", true, ["steps with exists"]),
            _ => new GeneratedQuery($"SELECT l.n, r.n AS m {joined} AND l.n IN (SELECT n FROM a WHERE n % 2 = 0)".Replace(" AND l.n IN", @where.Length == 0 ? " WHERE l.n IN" : " AND l.n IN", StringComparison.Ordinal), false, ["steps with in"]),
        };

    private static Gen<GeneratedQuery> Correlated =>
        from key in Key
        from shape in Gen.Int[0, 7]
        from @where in Gen.OneOf("", " AND r.n <> l.n", " AND r.n < l.n AND r.i > 1")
        let match = $"r.{key} = l.{key}{@where}"
        select shape switch
        {
            0 => new GeneratedQuery($"SELECT n, s FROM a l WHERE EXISTS (SELECT 1 FROM a r WHERE {match})", false, ["exists"]),
            1 => new GeneratedQuery($"SELECT n, s FROM a l WHERE NOT EXISTS (SELECT 1 FROM b r WHERE {match})", false, ["not exists"]),
            2 => new GeneratedQuery($"SELECT n, (SELECT count(*) FROM b r WHERE {match}) AS c FROM a l", false, ["subquery in select"]),
            3 => new GeneratedQuery($"SELECT sum(n) FROM a l WHERE l.i < (SELECT 1.5 * avg(r.i) FROM a r WHERE {match})", true, ["compared with subquery"]),
            4 => new GeneratedQuery($"SELECT n FROM a l WHERE l.i IN (SELECT r.i FROM b r WHERE {match})", false, ["in of rows"]),
            5 => new GeneratedQuery($"SELECT n FROM a l WHERE l.i NOT IN (SELECT r.i FROM b r WHERE {match})", false, ["not in of rows"]),
            6 => new GeneratedQuery($"SELECT l.n FROM a l, b q WHERE q.{key} = l.{key} AND q.n = (SELECT min(r.n) FROM b r, c u WHERE r.{key} = q.{key} AND u.i = r.i)", false, ["subquery of joined"]),
            _ => new GeneratedQuery($"SELECT count(*), sum(c) FROM (SELECT l.k, count(r.n) AS c FROM a l LEFT JOIN b r ON {match} GROUP BY l.k) AS g", true, ["groups of groups"]),
        };

    // Subqueries without nulls, with some, and without rows.
    private static Gen<GeneratedQuery> Lookups =>
        from key in Key
        from not in Gen.OneOf("", "NOT ")
        from table in Gen.OneOf("a", "b", "b")
        from rows in Gen.OneOf("", $" WHERE {key} IS NOT NULL AND n % 3 = 0", $" WHERE {key} IS NOT NULL AND n > 20", " WHERE n < 0", " WHERE n > (SELECT avg(n) FROM c)")
        from shape in Gen.Int[0, 6]
        let lookup = $"l.{key} {not}IN (SELECT {(shape == 1 ? "DISTINCT " : "")}{key} FROM {table}{rows})"
        let feature = not.Length > 0 ? "not in" : "in"
        select shape switch
        {
            2 => new GeneratedQuery($"SELECT l.n, r.n FROM a l FULL JOIN c r ON l.{key} = r.{key} WHERE {lookup}", false, [$"{feature} of joined"]),
            3 => new GeneratedQuery($"SELECT count(*), sum(n) FROM (SELECT n FROM a l WHERE l.n > 1 AND {lookup}) AS f", true, [feature]),
            4 => new GeneratedQuery($"SELECT n, {lookup} AS found FROM a l WHERE n % 2 = 0 OR {lookup} QUALIFY row_number() OVER (PARTITION BY {key} ORDER BY n) < 3", false, ["in as a value"]),
            5 => new GeneratedQuery($"SELECT n, s FROM c l WHERE {lookup}", false, [feature]),
            _ => new GeneratedQuery($"SELECT n, s FROM a l WHERE {lookup}", false, [feature]),
        };

    // Over a table called @. The last ones are not null where an outer join has found no row.
    private static Gen<GeneratedQuery> Computed =>
        from key in Gen.OneOf("upper(@.s)", "@.k + @.i % 2", "year(@.t)", "CAST(@.i AS VARCHAR)", "round(@.x)", "@.li[1]", "TRY_CAST(@.s AS INTEGER)", "coalesce(@.k, 1)", "concat(@.s, 'a')")
        from first in Gen.OneOf("JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN")
        from second in Gen.OneOf("JOIN", "LEFT JOIN", "ANTI JOIN")
        from shape in Gen.Int[0, 7]
        let l = key.Replace('@', 'l')
        let r = key.Replace('@', 'r')
        let q = key.Replace('@', 'q')
        select shape switch
        {
            0 => new GeneratedQuery($"SELECT l.n, r.n FROM a l {first} b r ON {l} = {r}", false, ["join by expressions"]),
            1 => new GeneratedQuery($"SELECT l.n, r.n FROM a l {first} b r ON {l} = {r} {second} c q ON {q} = {r}", false, ["join by expressions"]),
            2 => new GeneratedQuery($"SELECT l.n, r.n FROM a l {first} b r ON l.t = r.t {second} c q ON {q} = {r}", false, ["join by expressions"]),
            3 => new GeneratedQuery($"SELECT l.n, r.n, count(*) OVER (PARTITION BY {r}) AS c FROM a l {first} b r ON {l} = {r}", false, ["window by an expression"]),
            4 => new GeneratedQuery($"SELECT n, {l} AS u, rank() OVER (PARTITION BY u ORDER BY n) AS p FROM a l", false, ["window by an expression"]),
            5 => new GeneratedQuery($"SELECT l.n, r.m FROM (SELECT n, {l} AS u FROM a l) l {first} (SELECT n AS m, {r} AS u FROM a r) r USING (u)", false, ["join by items"]),
            6 => new GeneratedQuery($"SELECT n FROM a l WHERE NOT EXISTS (SELECT 1 FROM b r WHERE {r} = {l} AND r.n > 3) OR n IN (1, 2)", false, ["subquery by expressions"]),
            _ => new GeneratedQuery($"SELECT count(DISTINCT {l}) FROM a l WHERE {l} IN (SELECT {r} FROM b r)", true, ["subquery by expressions"]),
        };

    private static Gen<GeneratedQuery> Distinct =>
        from key in Key
        from @where in Where
        from shape in Gen.Int[0, 3]
        select shape switch
        {
            0 => new GeneratedQuery($"SELECT DISTINCT {key}, i % 2 AS odd FROM a l{@where}", false, ["distinct rows"]),
            1 => new GeneratedQuery($"SELECT count(*), count(u) FROM (SELECT DISTINCT * FROM (SELECT {key} AS u, s AS v FROM a l{@where}) AS f) AS g", true, ["distinct rows"]),
            2 => new GeneratedQuery($"SELECT DISTINCT ON ({key}) * FROM a l{@where} ORDER BY n DESC", true, ["distinct on"]),
            _ => new GeneratedQuery($"SELECT DISTINCT ON (1) {key} AS u, -n AS n FROM a l{@where} ORDER BY n LIMIT 4", true, ["distinct on"]),
        };

    private static Gen<GeneratedQuery> Windows =>
        from key in Key
        from function in Gen.OneOf("row_number()", "rank()", "sum(i)", "lag(n)", "first_value(s)", "count(*)", "max(x)")
        from second in Gen.OneOf("", ", i", ", s")
        from shape in Gen.Int[0, 6]
        let window = $"{function} OVER (PARTITION BY {key}{second} ORDER BY n)"
        select shape switch
        {
            0 => new GeneratedQuery($"SELECT n, {window} AS w FROM a WHERE n % 4 > 0", false, ["window of some rows"]),
            1 => new GeneratedQuery($"SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY {key} ORDER BY n DESC) AS p FROM a) AS f WHERE p <= 2", false, ["filtered window"]),
            2 => new GeneratedQuery($"SELECT n, s FROM a QUALIFY row_number() OVER (PARTITION BY {key} ORDER BY n) = 1", false, ["qualify"]),
            3 => new GeneratedQuery($"SELECT n, {window} AS w FROM a ORDER BY w DESC NULLS LAST, n LIMIT 5", true, ["top of windows"]),
            4 => new GeneratedQuery($"SELECT l.n, r.n, count(*) OVER (PARTITION BY l.{key}) AS w FROM a l LEFT JOIN b r ON l.{key} = r.{key}", false, ["window over join"]),
            5 => new GeneratedQuery($"SELECT n, {window} AS w, count(*) OVER (PARTITION BY {key}) AS v FROM a", false, ["two windows"]),
            _ => new GeneratedQuery($"SELECT n, {window} AS w FROM a", false, ["window"]),
        };

    private static Gen<GeneratedQuery> SetOperations =>
        from kind in Gen.OneOf("UNION", "EXCEPT", "EXCEPT ALL", "INTERSECT", "INTERSECT ALL")
        from key in Key
        from @where in Gen.OneOf("", " WHERE n > 4")
        from end in Gen.OneOf("", "", " ORDER BY 1, 2 LIMIT 5")
        from shape in Gen.Int[0, 3]
        select shape switch
        {
            0 => new GeneratedQuery($"SELECT count(*), count(u) FROM (SELECT {key} AS u, t FROM a{@where} {kind} SELECT {key}, t FROM b) AS f", true, ["count of a set operation"]),
            1 => new GeneratedQuery($"SELECT u, count(*) FROM (SELECT {key} AS u FROM a UNION ALL SELECT {key} FROM b{@where}) AS f GROUP BY u", false, ["groups of a union"]),
            2 => new GeneratedQuery($"SELECT {key}, i FROM a {kind} SELECT {key}, k FROM b{@where}{end}", end.Length > 0, ["set operation"]),
            _ => new GeneratedQuery($"SELECT {key}, s FROM a {kind} SELECT {key}, s FROM b EXCEPT SELECT {key}, s FROM c{@where}", false, ["two set operations"]),
        };

    /// <summary>Whole queries.</summary>
    public static Gen<GeneratedQuery> Query { get; } = Gen.Frequency((6, Joins), (2, ManyJoins), (4, Steps), (3, Correlated), (3, Lookups), (1, Distinct), (3, Computed), (3, Windows), (2, SetOperations));

    /// <summary>What must have been shuffled at least once.</summary>
    public static IReadOnlyList<string> Features { get; } =
    [
        "join", "left join", "right join", "full join", "semi join", "anti join", "join with itself", "left join with itself", "full join with itself", "groups", "totals", "distinct", "top", "rows",
        "three tables by where", "three tables by two keys", "using", "three tables by outer joins", "exists", "not exists", "subquery in select", "compared with subquery", "in of rows", "not in of rows",
        "subquery of joined", "groups of groups", "steps", "groups of steps", "star of steps", "steps in a subquery", "window by another key", "steps with using", "outer steps",
        "steps over one table", "steps with exists", "steps with in", "window of some rows", "filtered window", "qualify", "top of windows", "window over join", "two windows", "window",
        "count of a set operation", "groups of a union", "set operation", "two set operations", "in", "not in", "in of joined", "not in of joined", "distinct rows", "distinct on",
        "join by expressions", "window by an expression", "join by items", "subquery by expressions",
    ];
}
