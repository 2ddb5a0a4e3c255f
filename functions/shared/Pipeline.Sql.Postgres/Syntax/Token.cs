namespace Pipeline.Sql.Postgres;

/// <summary>A token of a statement.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Text">A word in lower case; a quoted name or a string without its quotes and escapes.</param>
/// <param name="Start">Its offset in the statement.</param>
/// <param name="End">The offset after it.</param>
internal readonly record struct Token(TokenKind Kind, string Text, int Start, int End)
{
    public bool IsName => Kind is TokenKind.Word or TokenKind.QuotedName;

    /// <summary>The keyword, operator or punctuation that it is; empty for anything else.</summary>
    public string Symbol => Kind is TokenKind.Word or TokenKind.Operator or TokenKind.Punctuation ? Text : "";

    /// <summary>The token as DuckDB reads it.</summary>
    public string Sql => Kind switch
    {
        TokenKind.QuotedName => SqlText.Name(Text),
        TokenKind.String => SqlText.Literal(Text),
        _ => Text,
    };
}

internal enum TokenKind
{
    End,
    Word,
    QuotedName,
    String,
    Number,
    Parameter,
    Operator,
    Punctuation,
}
