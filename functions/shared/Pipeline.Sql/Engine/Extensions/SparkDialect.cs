using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>Spark SQL's common functions as macros, and hints for the spellings that need more than a macro.</summary>
internal static class SparkDialect
{
    /// <summary>The statements that define the macros, by name.</summary>
    public static readonly FrozenDictionary<string, string> Macros = new[]
    {
        "nvl(a, b) AS coalesce(a, b)",
        "nvl2(a, b, c) AS CASE WHEN a IS NOT NULL THEN b ELSE c END",
        "explode(a) AS unnest(a); CREATE MACRO explode(a) AS TABLE SELECT unnest(a) AS col",
        "explode_outer(a) AS unnest(CASE WHEN len(a) > 0 THEN a ELSE [NULL] END)",
        "collect_list(a) AS coalesce(list(a) FILTER (a IS NOT NULL), [])",
        "collect_set(a) AS coalesce(list(DISTINCT a) FILTER (a IS NOT NULL), [])",
        "size(a) AS len(a)",
        "array_size(a) AS len(a)",
        "array_join(a, b) AS array_to_string(a, b)",
        "sort_array(a) AS list_sort(a, 'ASC', 'NULLS FIRST')",
        "startswith(a, b) AS starts_with(a, b)",
        "endswith(a, b) AS ends_with(a, b)",
        "regexp_like(a, b) AS regexp_matches(a, b)",
        "get_json_object(a, b) AS CASE WHEN json_valid(a) THEN json_extract_string(a, b) END",
        "to_date(a) AS CAST(a AS DATE)",
        "add_months(a, b) AS CAST(CAST(a AS DATE) + to_months(CAST(b AS INTEGER)) AS DATE)",
        "unix_timestamp(a) AS CAST(floor(epoch(CAST(a AS TIMESTAMP))) AS BIGINT)",
        "from_unixtime(a) AS strftime(make_timestamp(CAST(a AS BIGINT) * 1000000), '%Y-%m-%d %H:%M:%S')",
    }.ToFrozenDictionary(macro => macro[..macro.IndexOf('(', StringComparison.Ordinal)], macro => $"CREATE MACRO {macro}",
        StringComparer.OrdinalIgnoreCase);

    private static readonly (string Words, string Advice)[] s_syntax =
    [
        (@"lateral\s+view", "Instead of LATERAL VIEW explode(x) e AS v, write FROM t, explode(x) e(v)."),
        (@"select\s+(distinct\s+)?top\s+[0-9]+", "Instead of SELECT TOP 5, end the query with LIMIT 5."),
        ("rlike", "Instead of x RLIKE 'p', write regexp_matches(x, 'p')."),
        (@"(distribute|cluster|sort)\s+by", "Instead of DISTRIBUTE, CLUSTER or SORT BY, write ORDER BY, or partition the output."),
        (@"left\s+(semi|anti)\s+join", "Write SEMI JOIN or ANTI JOIN, without LEFT."),
        (@"array(?=\s*\((?!\s*(select|from|with)\b))", "Instead of array(1, 2), write [1, 2]."),
    ];

    private static readonly (string Words, string Advice)[] s_functions =
    [
        ("date_format", "Instead of date_format(t, 'yyyy-MM-dd'), write strftime(t, '%Y-%m-%d')."),
        ("to_date|to_timestamp|unix_timestamp", "To parse with a pattern, write strptime(s, '%d.%m.%Y')."),
        ("from_unixtime", "To format with a pattern, write strftime(to_timestamp(n), '%Y-%m-%d')."),
        ("datediff", "Instead of datediff(end, start), write date_diff('day', start, end)."),
        ("date_sub", "Instead of date_sub(d, n), write d - n."),
        ("posexplode", "Instead of posexplode(x), select generate_subscripts(x, 1) - 1, unnest(x)."),
        ("named_struct", "Instead of named_struct('a', 1), write {'a': 1}."),
        ("element_at", "For a list, write x[1] instead of element_at(x, 1)."),
        ("percentile|percentile_approx", "Write quantile_cont(x, 0.5) or approx_quantile(x, 0.5)."),
        ("collect_list|collect_set", "With OVER, DISTINCT or FILTER, write list(x)."),
        ("rand", "Write random()."),
        ("monotonically_increasing_id", "Write row_number() OVER (ORDER BY …), or uuid()."),
        ("input_file_name", "input_file_name() applies only to a dataset in a batch query."),
    ];

    /// <summary>What to write instead, after a space, if a query that does not parse has Spark's syntax; otherwise empty.</summary>
    public static string SyntaxHint(string sql) => Hint(s_syntax, sql);

    /// <summary>The same for the error of a query that does not bind.</summary>
    public static string FunctionHint(string error) => Hint(s_functions, error.Split('\n')[0]);

    private static string Hint((string Words, string Advice)[] hints, string text) => string.Concat(hints
        .Where(hint => Regex.IsMatch(text, $@"\b(?:{hint.Words})\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant))
        .Select(hint => $" {hint.Advice}"));
}
