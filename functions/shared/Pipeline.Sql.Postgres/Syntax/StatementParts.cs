namespace Pipeline.Sql.Postgres;

/// <summary>A range of a statement's tokens that is replaced by its translation.</summary>
internal abstract record StatementPart
{
    public int Start { get; init; }

    public int End { get; init; }
}

internal sealed record WithPart(WithClause With) : StatementPart;

/// <summary>A query whose rows are returned or exported.</summary>
internal sealed record QueryPart(Query Query) : StatementPart;

/// <summary>AS and the query that defines a table or a view.</summary>
/// <param name="Query">The query.</param>
/// <param name="Names">The names that the statement gives the first columns.</param>
/// <param name="IsMaterialized">Whether it defines a materialized view.</param>
internal sealed record DefinitionPart(Query Query, IReadOnlyList<string> Names, bool IsMaterialized) : StatementPart;

/// <summary>The rows of an INSERT, for the listed columns or else for all.</summary>
internal sealed record InsertPart(Query Query, IReadOnlyList<string> Columns, bool IsByName) : StatementPart;

/// <summary>Further tables that an UPDATE, DELETE or MERGE reads.</summary>
internal sealed record SourcesPart(IReadOnlyList<FromItem> Sources) : StatementPart;

/// <summary>A condition. One for rows that MERGE has not matched does not see the target.</summary>
internal sealed record ConditionPart(Expr Condition, bool SeesTarget = true) : StatementPart;

/// <summary>The new value of a column, or its default.</summary>
internal sealed record AssignmentPart(string Column, Expr Value) : StatementPart;

/// <summary>The row that a MERGE inserts.</summary>
internal sealed record RowPart(IReadOnlyList<Expr> Values, IReadOnlyList<string> Columns) : StatementPart;

/// <summary>The keywords of ON CONFLICT after which expressions see the row <c>excluded</c>.</summary>
internal sealed record ConflictUpdatePart : StatementPart;

/// <summary>The list after RETURNING.</summary>
internal sealed record ReturningPart(IReadOnlyList<SelectItem> Items) : StatementPart;

/// <summary>The type in a column's definition.</summary>
internal sealed record ColumnTypePart(string Column, TypeName Type) : StatementPart;

/// <summary>Words that change nothing here, such as ONLY.</summary>
internal sealed record OmittedPart : StatementPart;
