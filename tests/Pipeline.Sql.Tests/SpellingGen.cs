using CsCheck;

namespace Pipeline.Tests.Sql;

/// <summary>Queries over the tables of <see cref="TableGen"/> that use columns without naming them, as people write them.</summary>
internal static class SpellingGen
{
    private static readonly Gen<string> s_oneColumn = Gen.OneOf(
        "SELECT * FROM evens", "FROM evens", "TABLE evens", "SELECT evens.* FROM evens", "SELECT e.* FROM evens AS e",
        "FROM evens SELECT *", "SELECT DISTINCT * FROM evens", "FROM (FROM evens)", "WITH e AS (FROM evens) FROM e",
        "SELECT #1 FROM evens",
        "SELECT COLUMNS('e.*') FROM evens", "SELECT * EXCLUDE (hi) FROM pairs", "SELECT * EXCLUDE (lo, hi) FROM pairs, evens",
        "SELECT evens.* FROM pairs, evens WHERE lo > 0", "FROM evens UNION ALL SELECT 3", "SELECT 3 UNION ALL FROM evens",
        "SELECT lo FROM pairs UNION ALL FROM evens", "FROM evens EXCEPT SELECT 2", "FROM evens AS e(v)", "FROM evens GROUP BY ALL",
        "SELECT * FROM evens SEMI JOIN pairs ON lo = 2", "SELECT * RENAME (even AS v) FROM evens");

    private static readonly Gen<string> s_twoColumns = Gen.OneOf(
        "SELECT * FROM pairs", "FROM pairs", "SELECT *, 2 FROM evens", "SELECT 2, * FROM evens", "FROM evens a, evens b",
        "SELECT * REPLACE (hi - 1 AS hi) FROM pairs", "SELECT a.*, 1 FROM evens a UNION ALL FROM pairs");

    // The first column is called c, and the sides give it from different columns.
    private static readonly Gen<string> s_shifted = Gen.OneOf(
        "SELECT 1 AS c, * FROM pairs UNION ALL SELECT *, 7 FROM pairs",
        "SELECT 1 AS c, * FROM evens, pairs UNION ALL SELECT *, 7 FROM pairs, evens",
        "WITH p AS (FROM pairs) SELECT 1 AS c, * FROM p UNION ALL SELECT *, 7 FROM p",
        "SELECT 1 AS c, * FROM (FROM pairs) UNION ALL FROM (SELECT *, 7 FROM pairs)");

    private static readonly Gen<string> s_test = Gen.OneOf(
        from list in s_oneColumn
        from comparison in Gen.OneOf("IN", "NOT IN", "= ANY", "< ALL", ">= SOME")
        select $"k {comparison} ({list})",
        s_oneColumn.Select(list => $"k < (SELECT max(v) FROM ({list}) AS q(v))"),
        s_oneColumn.Select(list => $"list_contains(ARRAY({list}), k)"),
        s_oneColumn.Select(list => $"EXISTS ({list}) AND k > 1"),
        Gen.Const("k >= (FROM evens LIMIT 1) + 1"),
        s_twoColumns.Select(list => $"(k, k + 1) IN ({list})"),
        s_twoColumns.Select(list => $"(k, 2) IN ({list})"),
        s_shifted.Select(union => $"k IN (SELECT c FROM ({union}))"));

    /// <summary>Whole queries.</summary>
    public static Gen<GeneratedQuery> Query { get; } = Gen.OneOf(
        s_test.Select(test => $"SELECT count(*), sum(n) FROM big WHERE {test}"),
        s_test.Select(test => $"FROM big SELECT n WHERE {test} OR b"),
        s_test.Select(test => $"SELECT {test} AS found, count(*) FROM big GROUP BY ALL"),
        s_test.Select(test => $"SELECT k, count(*) FROM big GROUP BY k HAVING {test}"),
        s_oneColumn.Select(list => $"SELECT count(*), sum(u) FROM (SELECT k AS u FROM big UNION ALL ({list}))"),
        s_oneColumn.Select(list => $"WITH keys(k) AS ({list}) SELECT count(*), sum(n) FROM big NATURAL JOIN keys"),
        s_shifted.Select(union => $"SELECT c, sum(n) FROM big JOIN ({union}) ON k = c GROUP BY c"))
        .Select(sql => new GeneratedQuery(sql, false, ["spelling"]));
}
