namespace Pipeline.Sql;

/// <summary>A checked query over a stream, made into statements that a stream's task runs.</summary>
/// <param name="Result">The result's columns.</param>
/// <param name="PartialSql">
/// Over the table of events. Of a windowed query: one row a group and pane with the states of its aggregates, columns <see cref="WindowedPlan.StateColumns"/>;
/// of another: the result's rows, by position. Empty where <see cref="History"/> says what runs.
/// </param>
/// <param name="References">The reference tables that the query names.</param>
/// <param name="Windowed">What a windowed query has more; null for one that treats each event by itself.</param>
/// <param name="Description">For people: what is grouped, how each aggregate is kept.</param>
internal sealed record StreamPlan(
    IReadOnlyList<ColumnSchema> Result,
    string PartialSql,
    IReadOnlyList<string> References,
    WindowedPlan? Windowed,
    IReadOnlyList<string> Description)
{
    /// <summary>What a query has more that looks at other events beside each one; null for others.</summary>
    public HistoryPlan? History { get; init; }

    /// <summary>The <see cref="PartialSql"/> of each further source; none where <see cref="History"/> reads them.</summary>
    public IReadOnlyList<string> JoinedSql { get; init; } = [];

    /// <summary>What maintains the result over stored rows or running totals; null where the final step computes it.</summary>
    public IncrementalPlan? Incremental { get; init; }

    /// <summary>Of running totals: the result columns that identify a row; null if only the whole row does.</summary>
    public IReadOnlyList<int>? ResultKey { get; init; }

    /// <summary>What the result's columns depend on; null in the plan of a subquery.</summary>
    public ResultLineage? Lineage { get; init; }
}
