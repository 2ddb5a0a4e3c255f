namespace Pipeline.Sql;

/// <summary>Where a CTE is in the text of a query.</summary>
/// <param name="Name">The CTE's name.</param>
/// <param name="Whole">From the name to the closing parenthesis.</param>
/// <param name="Body">The query between the parentheses.</param>
internal sealed record CteText(string Name, Range Whole, Range Body)
{
    /// <summary>Consumes a WITH clause, if one comes next.</summary>
    public static List<CteText> ReadAll(SqlTokens tokens) => tokens.Accept("WITH") ? tokens.Items(() => Read(tokens)) : [];

    /// <summary>Consumes a query in parentheses.</summary>
    public static Range ReadBody(SqlTokens tokens)
    {
        tokens.Expect("(");
        var start = tokens.NextOffset;
        tokens.Until("a query");
        var end = tokens.Offset;
        tokens.Expect(")");
        return start..end;
    }

    private static CteText Read(SqlTokens tokens)
    {
        var (start, name) = (tokens.NextOffset, tokens.Name("a name"));
        if (tokens.At("(")) tokens.List(tokens.ColumnName);
        tokens.Until("AS", "(");
        var body = ReadBody(tokens);
        return new CteText(name, start..tokens.Offset, body);
    }
}
