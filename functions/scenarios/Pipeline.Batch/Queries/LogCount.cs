using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Answers <c>SELECT count(*) FROM t</c> from the table's log, which has the number of rows of each file.</summary>
internal static class LogCount
{
    private const int MaxQueryLength = 1_000;

    /// <summary>The job with a query that reads no table; null if its query is another, or the log lacks a number.</summary>
    public static LoweredJob? Rewrite(LoweredJob job)
    {
        if (job is not { ReadsOnlyCurrentTables: true, Query: { Tables: [var table], Spec.Query.Length: <= MaxQueryLength } query })
            return null;
        if (AliasOfCount(query.Spec.Query, table.Schema.Name) is not { } alias) return null;
        var counts = table.Dataset.Files.Select(file => file.Rows).ToList();
        if (counts.Contains(null)) return null;
        var sql = $"SELECT CAST({SqlText.Number(counts.Sum()!.Value)} AS BIGINT) AS {SqlText.Name(alias)}";
        return job with { Query = query with { Spec = query.Spec with { Query = sql }, Tables = [] }, Open = [] };
    }

    private static string? AliasOfCount(string sql, string table)
    {
        var tokens = new SqlTokens(sql);
        if (!tokens.Accept("SELECT COUNT ( * )") && !tokens.Accept("SELECT COUNT_STAR ( )")) return null;
        var alias = tokens.At("FROM") ? "count_star()" : ReadAlias(tokens);
        if (!tokens.Accept("FROM") || !tokens.AtName || !SqlNames.Same(tokens.Name(""), table)) return null;
        ReadAlias(tokens);
        return tokens.AtEnd ? alias : null;
    }

    private static string? ReadAlias(SqlTokens tokens)
    {
        tokens.Accept("AS");
        return tokens.AtName ? tokens.Name("") : null;
    }
}
