namespace Pipeline.Sql.Postgres;

/// <summary>An expression as it was written.</summary>
internal abstract record Expr;

/// <summary>A string, whose type follows from its place; or NULL.</summary>
internal sealed record UntypedLiteral(string? Text) : Expr;

internal sealed record NumberLiteral(string Text) : Expr;

internal sealed record BooleanLiteral(bool IsTrue) : Expr;

internal sealed record ParameterRef(int Number) : Expr;

internal sealed record ColumnRef(IReadOnlyList<string> Parts) : Expr;

/// <summary><c>*</c> or <c>t.*</c>, perhaps with DuckDB's EXCLUDE, REPLACE or RENAME.</summary>
internal sealed record Star(string? Relation, DuckDbSyntax? Modifiers = null) : Expr;

/// <summary>A prefix or infix operator. LIKE is <c>~~</c>, and may have its escape character as a third operand.</summary>
internal sealed record Operation(string Operator, params IReadOnlyList<Expr> Operands) : Expr;

/// <summary>AND or OR.</summary>
internal sealed record Conjunction(string Operator, IReadOnlyList<Expr> Operands) : Expr;

internal sealed record Negation(Expr Operand) : Expr;

/// <summary><c>IS [NOT] NULL</c>, <c>TRUE</c> or <c>FALSE</c>.</summary>
internal sealed record IsTest(Expr Operand, string What, bool IsNegated) : Expr;

internal sealed record Between(Expr Operand, Expr Low, Expr High, bool IsSymmetric) : Expr;

internal sealed record InList(Expr Operand, IReadOnlyList<Expr> Items) : Expr;

/// <summary>A comparison with ANY or ALL elements of an array.</summary>
internal sealed record ArrayComparison(Expr Operand, string Operator, bool IsAll, Expr Array) : Expr;

/// <summary>A comparison with ANY or ALL rows of a subquery, or IN.</summary>
internal sealed record SubqueryComparison(Expr Operand, string Operator, bool IsAll, Query Query) : Expr;

internal sealed record ScalarSubquery(Query Query) : Expr;

internal sealed record ExistsSubquery(Query Query) : Expr;

internal sealed record ArraySubquery(Query Query) : Expr;

internal sealed record ArrayConstructor(IReadOnlyList<Expr> Elements) : Expr;

internal sealed record RowConstructor(IReadOnlyList<Expr> Fields) : Expr;

internal sealed record Subscript(Expr Operand, Expr Index) : Expr;

internal sealed record Slice(Expr Operand, Expr? First, Expr? Last) : Expr;

internal sealed record FieldAccess(Expr Operand, string Field) : Expr;

internal sealed record CastExpr(Expr Operand, TypeName Type) : Expr;

internal sealed record CaseExpr(Expr? Operand, IReadOnlyList<(Expr When, Expr Then)> Branches, Expr Else) : Expr;

internal sealed record FunctionCall(string Name, params IReadOnlyList<Expr> Arguments) : Expr
{
    public bool IsDistinct { get; init; }

    /// <summary>Whether it names the schema <c>public</c>, where PostgreSQL has only what users have defined.</summary>
    public bool IsInPublic { get; init; }

    /// <summary>DuckDB's IGNORE NULLS.</summary>
    public bool IgnoresNulls { get; init; }

    public IReadOnlyList<SortItem> OrderBy { get; init; } = [];

    public IReadOnlyList<SortItem> WithinGroup { get; init; } = [];

    public Expr? Filter { get; init; }

    public WindowSpec? Over { get; init; }
}

internal sealed record NamedArgument(string Name, Expr Value) : Expr;

/// <summary>An argument of DuckDB's list functions.</summary>
internal sealed record Lambda(IReadOnlyList<string> Parameters, Expr Body) : Expr;

/// <summary>Syntax that only DuckDB has, around expressions that are translated.</summary>
/// <param name="Print">Gives its SQL from that of its operands.</param>
/// <param name="Operands">The expressions in it.</param>
internal sealed record DuckDbSyntax(Func<IReadOnlyList<string>, string> Print, params IReadOnlyList<Expr> Operands) : Expr;

/// <summary>Text that is passed on and has no type, such as <c>DEFAULT</c> or <c>$day</c>.</summary>
internal sealed record Verbatim(string Sql) : Expr;

/// <summary>A type as it was written.</summary>
/// <param name="Name">Its name in PostgreSQL's catalog, such as <c>int4</c>.</param>
/// <param name="Modifiers">Its length, or precision and scale.</param>
/// <param name="Sql">Its text, for the types that only DuckDB has.</param>
internal sealed record TypeName(string Name, IReadOnlyList<int> Modifiers, string Sql)
{
    public int Dimensions { get; init; }

    /// <summary>The schema that it was written with; null for none.</summary>
    public string? Schema { get; init; }
}

internal sealed record SortItem(Expr Key, bool IsDescending, bool? NullsFirst);

/// <summary>The content of OVER.</summary>
/// <param name="Base">The named window that it extends.</param>
/// <param name="PartitionBy">Its partition keys.</param>
/// <param name="OrderBy">Its sort keys.</param>
/// <param name="Frame">Its frame.</param>
internal sealed record WindowSpec(string? Base, IReadOnlyList<Expr> PartitionBy, IReadOnlyList<SortItem> OrderBy, WindowFrame? Frame);

internal sealed record WindowFrame(string Unit, FrameBound Start, FrameBound End, string? Exclusion);

internal sealed record FrameBound(Expr? Offset, string Keywords);
