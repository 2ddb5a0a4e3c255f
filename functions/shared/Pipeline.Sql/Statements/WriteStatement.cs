using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>A statement that writes to a table.</summary>
/// <param name="Operation">Its name in the table's history, such as <c>MERGE</c>.</param>
/// <param name="Target">The table.</param>
internal abstract record WriteStatement(string Operation, string Target) : SqlStatement
{
    /// <summary>The common table expressions before it, with their WITH; null for none.</summary>
    public SqlFragment? With { get; init; }

    /// <summary>The source or sink that it creates or drops, or the options of a view over a source; null for other statements.</summary>
    [JsonIgnore]
    public StreamPart? Stream { get; init; }

    /// <summary>Whether it creates a table or a view that lasts only for its session.</summary>
    [JsonIgnore]
    public bool IsTemporary { get; init; }

    /// <summary>Its SCHEDULE and FRESHNESS; null for neither.</summary>
    [JsonIgnore]
    public TimingClauses? Timing { get; init; }

    /// <summary>The list after RETURNING; null for none.</summary>
    [JsonIgnore]
    public SqlFragment? Returning { get; init; }
}

/// <summary><c>CREATE TABLE</c>, with a query or with column definitions.</summary>
/// <param name="Target">The table.</param>
/// <param name="Query">The SELECT that gives its columns and rows.</param>
/// <param name="PartitionBy">Its partition columns.</param>
/// <param name="OrReplace">Whether it replaces an existing table.</param>
/// <param name="IfNotExists">Whether it leaves an existing table as it is.</param>
internal sealed record CreateStatement(string Target, string Query, IReadOnlyList<string> PartitionBy, bool OrReplace, bool IfNotExists)
    : WriteStatement(OrReplace ? "CREATE OR REPLACE TABLE AS SELECT" : "CREATE TABLE AS SELECT", Target)
{
    /// <summary>The columns that compactions sort it by.</summary>
    public IReadOnlyList<string> ClusterBy { get; init; } = [];

    /// <summary>Whether it has column definitions.</summary>
    public bool DeclaresTypes { get; init; }

    /// <summary>Its constraints, defaults and comments.</summary>
    public IReadOnlyList<TableEdit> Edits { get; init; } = [];
}

/// <summary><c>CREATE MATERIALIZED VIEW</c> or <c>REFRESH MATERIALIZED VIEW</c>.</summary>
/// <param name="Target">The view.</param>
/// <param name="Action">Which form it is.</param>
/// <param name="Query">The SELECT; null for REFRESH, which takes the stored one.</param>
/// <param name="PartitionBy">Its partition columns.</param>
internal sealed record ViewStatement(string Target, ViewAction Action, SqlFragment? Query, IReadOnlyList<string> PartitionBy)
    : WriteStatement("REFRESH", Target)
{
    /// <summary>The rules of its CHECK clauses.</summary>
    public IReadOnlyList<string> Checks { get; init; } = [];
}

/// <summary>The forms of a <see cref="ViewStatement"/>.</summary>
internal enum ViewAction
{
    Create,
    CreateIfNotExists,
    Replace,
    CreateOrRefresh,
    Refresh,
    RefreshFull,
}

/// <summary><c>INSERT INTO</c>.</summary>
/// <param name="Target">The table.</param>
/// <param name="Query">The SELECT or VALUES.</param>
/// <param name="Columns">The columns that the query's are written to; null for all.</param>
/// <param name="ByName">Whether the query's column names say that instead.</param>
internal sealed record InsertStatement(string Target, SqlFragment Query, IReadOnlyList<string>? Columns, bool ByName)
    : WriteStatement("WRITE", Target)
{
    /// <summary>The files of a COPY INTO; null for an INSERT.</summary>
    public LoadClause? Load { get; init; }

    /// <summary>The name by which ON CONFLICT and RETURNING refer to the table.</summary>
    public string Alias { get; init; } = SchemaNames.WithoutPrefix(Target);

    /// <summary>Its ON CONFLICT; null for none.</summary>
    public ConflictClause? Conflict { get; init; }
}

/// <summary><c>MERGE</c>, or <c>UPDATE</c> or <c>DELETE</c> as a merge with one clause.</summary>
/// <param name="Operation">Which of them.</param>
/// <param name="Target">The table.</param>
/// <param name="Alias">The name by which expressions refer to it.</param>
/// <param name="Clauses">The WHEN clauses. For a row, the first one applies whose condition holds.</param>
internal sealed record MergeStatement(string Operation, string Target, string Alias, IReadOnlyList<MergeClause> Clauses)
    : WriteStatement(Operation, Target)
{
    /// <summary>The source of a MERGE; null for the other statements.</summary>
    public MergeSource? Source { get; init; }

    /// <summary>Whether it is a <c>MERGE WITH SCHEMA EVOLUTION</c>.</summary>
    public bool EvolvesSchema { get; init; }

    /// <summary>The FROM list of an UPDATE, or the USING list of a DELETE; null for none.</summary>
    public SqlFragment? Joined { get; init; }
}

/// <summary>The source of a MERGE.</summary>
/// <param name="Relation">A table or subquery with its alias, as in a FROM clause.</param>
/// <param name="Alias">The name by which expressions refer to it.</param>
/// <param name="On">The join condition.</param>
internal sealed record MergeSource(string Relation, string Alias, string On);

/// <summary>A WHEN clause.</summary>
/// <param name="Match">The rows that it is for.</param>
/// <param name="Condition">Its AND condition; null for none.</param>
/// <param name="Action">What it does.</param>
/// <param name="Values">The values, with their columns or by position. Null takes every column from the source by name.</param>
internal sealed record MergeClause(
    MergeMatch Match, SqlFragment? Condition, RowAction Action, IReadOnlyList<(string? Column, SqlFragment Value)>? Values);

/// <summary>Which side of a MERGE a row is on.</summary>
internal enum MergeMatch
{
    Both,
    SourceOnly,
    TargetOnly,
}

/// <summary>What happens to a row. Change sets store these numbers.</summary>
internal enum RowAction
{
    None = 0,
    Insert = 1,
    Update = 2,
    Delete = 3,
}
