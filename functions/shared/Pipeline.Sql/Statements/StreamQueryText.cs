namespace Pipeline.Sql;

/// <summary>Finds the tables in the query of a stream, which may have syntax of Flink that DuckDB cannot parse.</summary>
internal static class StreamQueryText
{
    public static bool HasFlinkSyntax(string query) =>
        SqlTokens.Contains(query, "`") || SqlTokens.Contains(query, "SYSTEM_TIME") || SqlTokens.Contains(query, "MATCH_RECOGNIZE")
        || WindowTables.Translate(query) != query;

    /// <summary>The tables, in the order written.</summary>
    public static IEnumerable<string> Tables(string query) =>
        References(query).All.Select(table => table.Name.Dataset).Distinct(StringComparer.OrdinalIgnoreCase);

    /// <summary>A query over the same tables that DuckDB can parse.</summary>
    public static string Outline(string query) =>
        $"SELECT 1 FROM {string.Join(", ", Tables(query).Select(SqlText.Name).Append("(SELECT 1)"))}";

    /// <summary>The references in the query, once double quotes have taken the place of its backticks.</summary>
    public static TableReferences References(string query)
    {
        var text = query.ToCharArray();
        foreach (var (start, _) in SqlTokens.Spans(query).Where(span => query[span.Start] == '`')) text[start] = '"';
        return new TableReferences(new string(text));
    }
}
