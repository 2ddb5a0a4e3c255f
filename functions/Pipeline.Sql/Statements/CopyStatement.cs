namespace Pipeline.Sql;

/// <summary><c>COPY (query) TO 'CONNECTION:FILE'</c>: a query whose rows are exported.</summary>
/// <param name="Query">The SELECT, at its place in the statement.</param>
/// <param name="Target">The file, or the parameter that names it, with its dollar sign.</param>
/// <param name="Format">In lower case; null to take it from the file's extension.</param>
internal sealed record CopyStatement(string Query, string Target, string? Format) : SqlStatement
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
        var format = tokens.At("(") ? tokens.List(() => Option(tokens)).LastOrDefault(found => found is not null) : null;
        return tokens.AtEnd ? new CopyStatement(query, target, format) : throw tokens.Unexpected("the end of the statement");
    }

    /// <summary>The parameters without one that only names the file.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> OfQuery(IReadOnlyList<KeyValuePair<string, string>> parameters) =>
        Parameter is null || SqlTokens.Contains(Query, Target) ? parameters : [.. parameters.Where(p => !NameScope.Same(p.Key, Parameter))];

    // Blanks take the place of what precedes it, so that errors have the right line and column.
    private static string Subquery(string sql, SqlTokens tokens)
    {
        var start = tokens.Offset;
        tokens.Until("a query");
        var query = string.Concat(sql[..start].Select(c => c == '\n' ? c : ' ')) + sql[start..tokens.Offset];
        tokens.Expect(")");
        return query;
    }

    private static string? Option(SqlTokens tokens) => tokens.Accept("FORMAT") ? tokens.Name("csv or parquet").ToLowerInvariant()
        : tokens.Accept("HEADER TRUE") || (tokens.Peek(1) is "," or ")" && tokens.Accept("HEADER")) ? null
        : throw tokens.Error("The only option of COPY is FORMAT csv or FORMAT parquet. A CSV file has commas and a header.");
}
