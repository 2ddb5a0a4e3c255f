namespace Pipeline.Sql;

/// <summary>The kind of rows that an operator over a stream emits, with what a rule needs to compute them.</summary>
internal abstract record StreamRows;

/// <summary>Append-only rows, each of which follows from one event.</summary>
internal sealed record AppendedRows : StreamRows;

/// <summary>The same, but an event may retract the rows of an earlier one.</summary>
internal sealed record RetractedRows : StreamRows;

/// <summary>Append-only rows that follow from an event and a bounded buffer of others.</summary>
/// <param name="Node">The operator that needs the buffer.</param>
/// <param name="Tables">What is buffered of each source.</param>
/// <param name="OnArrival">What takes the operator's place when events of a source arrive.</param>
/// <param name="OnTime">What takes its place when the watermark advances.</param>
internal sealed record BufferedRows(
    PlanNode Node, IReadOnlyDictionary<int, RememberedEvents> Tables, IReadOnlyList<(int Source, PlanNode Rows)> OnArrival,
    IReadOnlyList<PlanNode> OnTime) : StreamRows
{
    /// <inheritdoc cref="HistoryPlan.Accumulators"/>
    public AccumulatorPlan? Accumulators { get; init; }

    public bool IsTemporalJoin => Tables.Values.Any(table => table.Events.Rules.HasDeletes);

    public IReadOnlyList<string> Description => IsTemporalJoin ? ["joins each event with the row as it was at the event's time"] : [];

    /// <summary>The statements for a plan that has no state above <see cref="Node"/>.</summary>
    public HistoryPlan Plan(PlanNode root)
    {
        string Sql(PlanNode rows) => SqlNode.Statement(StreamShape.Prune(StreamShape.Replace(root, Node, rows)));
        return new HistoryPlan([.. Tables.OrderBy(table => table.Key).Select(table => table.Value)],
            [.. OnArrival.Select(step => (step.Source, Sql(step.Rows)))], [.. OnTime.Select(Sql)], Waits: OnArrival.Count == 0)
        {
            Accumulators = Accumulators,
        };
    }
}

/// <summary>The first aggregation over events, the rows that it reads, and the last operator of its SELECT.</summary>
internal sealed record Aggregation(AggregateNode Node, StreamRows Input, PlanNode Select);

/// <summary>Rows of one window each, which are final when it closes.</summary>
/// <param name="First">The aggregation whose states are stored.</param>
/// <param name="Last">The window, which may consist of those of that aggregation.</param>
internal sealed record WindowRows(Aggregation First, TimeWindowNode Last) : StreamRows;

/// <summary>Changing rows that follow from the running totals of one aggregation.</summary>
internal sealed record TotalRows(Aggregation First) : StreamRows;

/// <summary>Changing rows that need the stored rows of the sources.</summary>
/// <param name="Reason">Why less state will not do, and what to write instead.</param>
internal sealed record ChangingRows(SqlException Reason) : StreamRows;
