using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>Parses <c>COMMENT ON</c>.</summary>
internal static partial class CommentParser
{
    // Every change of a table's schema writes its comments to the log again.
    private const int MaxLength = 10_000;

    /// <summary>The statement that comes next; null if it is another.</summary>
    public static WriteStatement? Statement(SqlTokens tokens)
    {
        if (tokens.Accept(SchemaStatement.CommentOn))
            return new SchemaStatement(SchemaStatement.CommentOn, tokens.Name("a schema")) { Comment = Is(tokens) };
        if (tokens.Accept("COMMENT ON TABLE") || tokens.Accept("COMMENT ON VIEW") || tokens.Accept("COMMENT ON MATERIALIZED VIEW"))
            return new CatalogStatement(tokens.TableName(), CatalogAction.Comment) { Edits = [new SetComment(null, Is(tokens))] };
        if (!tokens.Accept("COMMENT ON COLUMN")) return null;
        var parts = tokens.QualifiedName().Parts;
        if (parts.Count < 2) throw tokens.Error("Name the column with its table: COMMENT ON COLUMN staff.name.");
        var table = new QualifiedName([.. parts.SkipLast(1)]);
        tokens.Tables.Add(new TableReference(table));
        return new CatalogStatement(table.Dataset, CatalogAction.Comment) { Edits = [new SetComment(parts[^1].Text, Is(tokens))] };
    }

    /// <summary>Consumes the string of a comment. It is null for NULL and for an empty one.</summary>
    public static string? Text(SqlTokens tokens)
    {
        if (tokens.Accept("NULL")) return null;
        if (tokens.NextText.Length > MaxLength) throw tokens.Error($"A comment can have {MaxLength:N0} characters.");
        if (Literal().Match(tokens.NextText) is not { Success: true, Groups: var groups }) throw tokens.Unexpected("a string or NULL");
        tokens.Skip();
        var text = groups["verbatim"].Value + groups["plain"].Value.Replace("''", "'", StringComparison.Ordinal)
            + Escape().Replace(groups["escaped"].Value, escape => escape.Value[1] == '\'' ? "'" : Regex.Unescape(escape.Value));
        return text.Length == 0 ? null : text;
    }

    private static string? Is(SqlTokens tokens)
    {
        tokens.Expect("IS");
        return Text(tokens);
    }

    [GeneratedRegex(
        @"\A(?:'(?<plain>(?:[^'\0]|'')*)'|[eE]'(?<escaped>(?:[^'\\\0]|''|\\[\\'nrt])*)'|(?<tag>\$\w*\$)(?<verbatim>[^\0]*)\k<tag>)\z")]
    private static partial Regex Literal();

    [GeneratedRegex(@"''|\\.")]
    private static partial Regex Escape();
}
