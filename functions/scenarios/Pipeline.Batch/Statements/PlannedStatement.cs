using System.Text.Json.Serialization;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What a plan records of the statement that its query was lowered from.</summary>
/// <param name="Operation">Its name in the table's history.</param>
/// <param name="Target">For a change set, the table of the plan that its row ids refer to; null if the query's rows are written.</param>
/// <param name="Updated">See <see cref="ChangeQuery.Updated"/>.</param>
internal sealed record PlannedStatement(string Operation, string? Target = null, IReadOnlyList<string>? Updated = null)
{
    /// <summary>For a materialized view, what is refreshed.</summary>
    public PlannedRefresh? Refresh { get; init; }

    /// <summary>For a statement that needs no query, what is done.</summary>
    public CatalogCommand? Command { get; init; }

    /// <summary>For a statement that defines a stream, what is done.</summary>
    public PlannedStreams? Streams { get; init; }

    /// <summary>For a statement that waits for streams, what is done.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedFlush? Flush { get; init; }

    /// <summary>Its RETURNING; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReturnedRows? Returning { get; init; }

    /// <summary>For an UNDROP, what is done.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedUndrop? Undrop { get; init; }

    /// <summary>The type that it creates or drops.</summary>
    public TypeStatement? Type { get; init; }

    /// <summary>For a statement about grants, what is done.</summary>
    public AccessStatement? Access { get; init; }

    /// <summary>For a statement about a schema, what is done.</summary>
    public SchemaCommand? Schema { get; init; }

    /// <summary>For a DELETE of whole partitions, what is done.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PartitionDelete? Partitions { get; init; }

    /// <summary>The views that a CASCADE drops first, in their order; null for none.</summary>
    public IReadOnlyList<DroppedRelation>? Cascaded { get; init; }

    /// <summary>The job's warnings if it succeeds; null for none.</summary>
    public IReadOnlyList<string>? Notices { get; init; }

    /// <summary>For CREATE TABLE, its constraints, defaults and comments; null if it neither has nor replaces any.</summary>
    public TableDefinition? Definition { get; init; }

    /// <summary>For CREATE TABLE, the columns that the table is clustered by.</summary>
    public IReadOnlyList<string>? ClusterBy { get; init; }

    /// <summary>For CREATE TABLE, whether it has column definitions; null for other statements.</summary>
    public bool? DeclaresTypes { get; init; }

    /// <summary>For CREATE TABLE, whether another may come first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IfNotExists { get; init; }

    /// <summary>For a MERGE or COPY INTO with schema evolution, the columns that the target gains or widens; null for none.</summary>
    public IReadOnlyList<ColumnSchema>? Evolved { get; init; }

    /// <summary>Its SCHEDULE and FRESHNESS; null for neither.</summary>
    public PlannedTiming? Timing { get; init; }

    /// <summary>For COPY INTO, the number of files that it loads.</summary>
    public int? LoadedFiles { get; init; }

    /// <summary>Its command and target, such as <c>DROP TABLE t</c>; null in the plans of earlier versions.</summary>
    public string? Title { get; init; }
}

/// <summary>A job whose SQL is one SELECT over plain tables, without parameters.</summary>
/// <param name="Spec">Its spec, with that SELECT. The query is empty after a fault.</param>
/// <param name="Tables">The tables that it may read.</param>
/// <param name="Statement">The statement that it stands for; null for none.</param>
/// <param name="Explain">Gives the message for an error in the SELECT, with its position in the user's text where that is known.</param>
internal sealed record LoweredQuery(
    BatchSpec Spec, IReadOnlyList<OpenTable> Tables, PlannedStatement? Statement, Func<SqlException, string> Explain)
{
    /// <summary>The job with SQL that was generated from its statement.</summary>
    public LoweredQuery With(string generated) =>
        this with { Spec = Spec with { Query = generated }, Explain = e => QueryLowering.Explain(e, Spec.Query, generated) };

    /// <summary>The job of a statement that has nothing to do.</summary>
    public LoweredQuery WithoutWork() =>
        this with { Spec = Spec with { Query = "SELECT 1 WHERE false", Parameters = [], Output = null }, Tables = [] };
}
