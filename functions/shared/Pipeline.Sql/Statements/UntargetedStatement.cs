namespace Pipeline.Sql;

/// <summary>A statement that has no table as its target.</summary>
/// <param name="Operation">Its name.</param>
internal abstract record UntargetedStatement(string Operation) : WriteStatement(Operation, "");

/// <summary><c>CREATE SCHEMA</c>, <c>DROP SCHEMA</c> or <c>COMMENT ON SCHEMA</c>. <c>DISCARD TEMP</c> drops the temporary one.</summary>
/// <param name="Operation">Which of them: one of the constants.</param>
/// <param name="Schema">The schema.</param>
internal sealed record SchemaStatement(string Operation, string Schema) : UntargetedStatement(Operation)
{
    public const string Create = "CREATE SCHEMA";
    public const string Drop = "DROP SCHEMA";
    public const string CommentOn = "COMMENT ON SCHEMA";

    /// <summary>Whether IF EXISTS or IF NOT EXISTS makes it do nothing, instead of failing.</summary>
    public bool IsConditional { get; init; }

    /// <summary>Whether the schema's tables and views are dropped with it.</summary>
    public bool Cascades { get; init; }

    /// <summary>The new comment.</summary>
    public string? Comment { get; init; }

    public string ToSql() => Operation switch
    {
        Create => $"{Create} {(IsConditional ? "IF NOT EXISTS " : "")}{SqlText.Name(Schema)}",
        Drop => $"{Drop} {(IsConditional ? "IF EXISTS " : "")}{SqlText.Name(Schema)}{(Cascades ? " CASCADE" : "")}",
        _ => $"{CommentOn} {SqlText.Name(Schema)} IS {SqlText.LiteralOrNull(Comment)}",
    };
}

/// <summary><c>FLUSH</c>, which waits until the streams of SQL have the events that were sent so far.</summary>
internal sealed record FlushStatement() : UntargetedStatement("FLUSH");

/// <summary>A statement that only tunes a database, such as <c>CREATE INDEX</c>. No result depends on it, so it is accepted.</summary>
/// <param name="Operation">Its name.</param>
/// <param name="Reason">Why it does nothing.</param>
/// <param name="Query">A query that binds if the tables and columns that it names exist.</param>
internal sealed record NoticeStatement(string Operation, string Reason, string Query = "SELECT 1") : UntargetedStatement(Operation)
{
    /// <summary>The indexes of a DROP INDEX.</summary>
    public IReadOnlyList<QualifiedName> Indexes { get; init; } = [];
}
