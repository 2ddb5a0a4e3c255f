namespace Pipeline.Sql;

/// <summary><c>COPY (query) TO 'CONNECTION:FILE'</c>: a query whose rows are exported.</summary>
/// <param name="Query">The SELECT, at its place in the statement.</param>
/// <param name="Target">The file, or the parameter that names it, with its dollar sign.</param>
/// <param name="Options">How the file is written.</param>
internal sealed record CopyStatement(string Query, string Target, ExportOptions Options) : SqlStatement
{
    /// <summary>The parameter that names the file; null for none.</summary>
    public string? Parameter => Target is ['$', .. var name] ? name : null;

    /// <summary>The statement; null if the SQL is something else.</summary>
    /// <exception cref="SqlException">It is a COPY, but not a valid one.</exception>
    public static CopyStatement? Parse(string sql, SqlTokens tokens)
    {
        if (tokens.At(LoadClause.Keywords) || !tokens.Accept("COPY")) return null;
        var query = tokens.Accept("(") ? Subquery(sql, tokens) : $"FROM {SqlText.Name(tokens.TableName())}";
        if (tokens.At("FROM"))
            throw tokens.Error("COPY FROM is not supported. Write INSERT INTO t FROM 'CONNECTION:FILE', or COPY INTO for new files only.");
        tokens.Expect("TO");
        var target = tokens.Peek() is ['$', _, ..] ? tokens.Until("a parameter", "(", "WITH").Text
            : tokens.Peek() is ['\'', ..] ? tokens.Name("a file") : throw tokens.Unexpected("a file, such as 'lake:exports/sales.csv'");
        tokens.Accept("WITH");
        var options = tokens.At("(") ? ExportOptions.Parse(tokens) : ExportOptions.None;
        return tokens.AtEnd ? new CopyStatement(query, target, options) : throw tokens.Unexpected("the end of the statement");
    }

    /// <summary>The parameters without one that only names the file.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> OfQuery(IReadOnlyList<KeyValuePair<string, string>> parameters) =>
        Parameter is null || SqlTokens.Contains(Query, Target) ? parameters : [.. parameters.Where(p => !SqlNames.Same(p.Key, Parameter))];

    // Blanks take the place of what precedes it, so that errors have the right line and column.
    private static string Subquery(string sql, SqlTokens tokens)
    {
        var start = tokens.Offset;
        tokens.Until("a query");
        var query = string.Concat(sql[..start].Select(c => c == '\n' ? c : ' ')) + sql[start..tokens.Offset];
        tokens.Expect(")");
        return query;
    }
}
