namespace Pipeline.Sql.Postgres;

/// <summary>A query with the clauses that all kinds have.</summary>
internal abstract record Query
{
    public WithClause? With { get; init; }

    public IReadOnlyList<SortItem> OrderBy { get; init; } = [];

    public Expr? Limit { get; init; }

    public Expr? Offset { get; init; }

    public bool HasClauses => With is not null || OrderBy.Count > 0 || Limit is not null || Offset is not null;
}

internal sealed record SelectQuery(IReadOnlyList<SelectItem> Items, IReadOnlyList<FromItem> From) : Query
{
    public bool IsDistinct { get; init; }

    public IReadOnlyList<Expr> DistinctOn { get; init; } = [];

    public Expr? Where { get; init; }

    public IReadOnlyList<Expr> GroupBy { get; init; } = [];

    public Expr? Having { get; init; }

    public IReadOnlyList<(string Name, WindowSpec Window)> Windows { get; init; } = [];

    public Expr? Qualify { get; init; }

    /// <summary>DuckDB's USING SAMPLE.</summary>
    public string Sample { get; init; } = "";

    public static SelectQuery AllOf(FromItem source) => new([new SelectItem(new Star(Relation: null), null)], [source]);
}

internal sealed record SelectItem(Expr Value, string? Alias);

/// <summary>ROLLUP, CUBE, GROUPING SETS, or without a keyword one set.</summary>
internal sealed record GroupingSet(string Keyword, IReadOnlyList<Expr> Items) : Expr;

internal sealed record SetOperation(string Operator, Query Left, Query Right) : Query;

internal sealed record ValuesQuery(IReadOnlyList<IReadOnlyList<Expr>> Rows) : Query;

/// <summary>DuckDB's DESCRIBE or SUMMARIZE.</summary>
internal sealed record DescribeQuery(string Keyword, Query Query) : Query;

/// <summary>DuckDB's PIVOT or UNPIVOT as a statement.</summary>
internal sealed record PivotQuery(string Keyword, FromItem Source, DuckDbSyntax Clauses) : Query;

internal sealed record WithClause(bool IsRecursive, IReadOnlyList<CommonTable> Tables);

/// <summary>A common table expression. It is recursive only if it reads itself.</summary>
internal sealed record CommonTable(TableAlias Alias, Query Query, bool IsRecursive);

internal sealed record TableAlias(string Name, IReadOnlyList<string> Columns);

internal abstract record FromItem;

/// <summary>The name of a table or view.</summary>
/// <param name="Parts">Its database, schema and name, as far as they are given.</param>
/// <param name="Version">Its AT clause; empty for the latest version.</param>
internal sealed record TableName(IReadOnlyList<string> Parts, string Version = "")
{
    public string Quoted => string.Join('.', Parts.Select(SqlText.Name));

    /// <summary>The table as it stands after FROM.</summary>
    public string Sql => Quoted + Version;
}

internal sealed record TableSource(TableName Table, TableAlias? Alias) : FromItem;

internal sealed record SubquerySource(Query Query, TableAlias? Alias, bool IsLateral = false) : FromItem;

internal sealed record FunctionSource(FunctionCall Call, bool HasOrdinality, TableAlias? Alias) : FromItem;

/// <summary>A source with DuckDB's PIVOT (…) or UNPIVOT (…) after it.</summary>
internal sealed record PivotSource(FromItem Source, DuckDbSyntax Clause, TableAlias? Alias) : FromItem;

internal sealed record SampledSource(FromItem Source, string Clause) : FromItem;

/// <summary>A join.</summary>
/// <param name="Kind">The keywords before JOIN in lower case, without NATURAL and OUTER.</param>
/// <param name="Left">The left side.</param>
/// <param name="Right">The right side.</param>
internal sealed record JoinSource(string Kind, FromItem Left, FromItem Right) : FromItem
{
    public bool IsNatural { get; init; }

    public Expr? On { get; init; }

    public IReadOnlyList<string> Using { get; init; } = [];
}
