namespace Pipeline.Sql;

/// <summary>Creates or drops a domain or an enum. Only PostgreSQL's dialect reads its definition, and writes this statement.</summary>
/// <param name="Schema">Its schema.</param>
/// <param name="Name">Its name.</param>
/// <param name="Definition">What it stands for in a column's definition; null to drop it.</param>
internal sealed record TypeStatement(string Schema, string Name, string? Definition)
    : UntargetedStatement(Definition is null ? "DROP TYPE" : "CREATE TYPE")
{
    private const string Create = "CREATE POSTGRES TYPE";
    private const string Drop = "DROP POSTGRES TYPE";

    /// <summary>The one that comes next; null if another kind does.</summary>
    public static TypeStatement? Parse(SqlTokens tokens)
    {
        var creates = tokens.Accept(Create);
        if (!creates && !tokens.Accept(Drop)) return null;
        var schema = tokens.Name("a schema");
        tokens.Expect(".");
        var name = tokens.Name("a type");
        if (!creates) return new TypeStatement(schema, name, null);
        tokens.Expect("AS");
        return new TypeStatement(schema, name, CommentParser.Text(tokens) ?? throw tokens.Error("A type needs a definition."));
    }

    public string ToSql() => Definition is null
        ? $"{Drop} {SqlText.Name(Schema)}.{SqlText.Name(Name)}"
        : $"{Create} {SqlText.Name(Schema)}.{SqlText.Name(Name)} AS {SqlText.Literal(Definition)}";
}
