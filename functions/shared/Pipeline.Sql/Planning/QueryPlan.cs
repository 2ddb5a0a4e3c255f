namespace Pipeline.Sql;

/// <summary>How a checked query runs: in stages, or whole in one task.</summary>
/// <param name="Sql">The query. Run as it is by a plan that is not split.</param>
/// <param name="Result">The names and types of the result, the same however the query runs.</param>
/// <param name="Reads">What the whole query reads of each table that it names.</param>
/// <param name="Split">The steps of a split query, or null: then one task runs <paramref name="Sql"/>.</param>
/// <param name="Reason">Why the query is not split, for people; null when it is.</param>
public sealed record QueryPlan(
    string Sql,
    IReadOnlyList<ColumnSchema> Result,
    IReadOnlyList<TableRead> Reads,
    SplitQuery? Split,
    string? Reason)
{
    /// <summary>Whether it uses neither the time nor a random number.</summary>
    internal bool IsDeterministic { get; init; }

    /// <summary>Whether its rows are exactly those of the partitions that pass the filter of its one table.</summary>
    internal bool SelectsPartitions { get; init; }

    /// <summary>For a planner with <see cref="Shortcuts"/>, the LIMIT at which one task can stop; null for none.</summary>
    internal ResultLimit? Limit { get; init; }

    /// <summary>Where one task of a split query gets all rows of an input.</summary>
    internal IReadOnlyList<Bottleneck> Bottlenecks { get; init; } = [];
}
