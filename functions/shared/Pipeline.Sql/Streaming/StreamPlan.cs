namespace Pipeline.Sql;

/// <summary>A checked query over a stream, as the statements that its operator runs. Each kind of plan has an operator class.</summary>
internal abstract record StreamPlan(IReadOnlyList<ColumnSchema> Result)
{
    /// <summary>For people: what is stored, and how.</summary>
    public IReadOnlyList<string> Description { get; init; } = [];

    /// <summary>For people: what grows without bound, and the remedy.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>For people: what is wrong with a query that an earlier version stored, and the remedy; null if nothing.</summary>
    public string? Defect { get; init; }

    /// <summary>Whether a SELECT that groups by a window has an OVER across those windows.</summary>
    public bool HasCallsAcrossWindows { get; init; }

    /// <summary>Of a result that changes: the columns that identify a row; null if only the whole row does.</summary>
    public IReadOnlyList<int>? ResultKey { get; init; }

    /// <summary>The columns by whose watermark a further stream can follow the result.</summary>
    public IReadOnlyList<TimeAttribute> TimeAttributes { get; init; } = [];

    /// <summary>What the result's columns depend on. The planner sets it last.</summary>
    public ResultLineage Lineage { get; init; } = null!;
}

/// <summary>Treats each event by itself, with one query for each source.</summary>
internal sealed record RowPlan(IReadOnlyList<ColumnSchema> Result, IReadOnlyList<string> Queries) : StreamPlan(Result);

/// <summary>Buffers recent events, and emits each row once.</summary>
internal record BufferedPlan(IReadOnlyList<ColumnSchema> Result, HistoryPlan History) : StreamPlan(Result);

/// <summary>Turns events into states that can be shuffled and merged, with one partial query for each source.</summary>
internal abstract record StatePlan(IReadOnlyList<ColumnSchema> Result, IReadOnlyList<string> Partials, WindowedPlan State)
    : StreamPlan(Result)
{
    /// <summary>Whether a row is retracted through a reference table, which may have changed since the row was added.</summary>
    public bool RetractsThroughReferences { get; init; }
}

/// <summary>Computes the rows of a window from its states. Running totals are one window that is corrected again and again.</summary>
internal sealed record WindowPlan(IReadOnlyList<ColumnSchema> Result, IReadOnlyList<string> Partials, WindowedPlan State)
    : StatePlan(Result, Partials, State);

/// <summary>Joins buffered events, and groups the joined rows as if they were the events of the table <c>Joined</c>.</summary>
internal sealed record JoinedWindowPlan(
    IReadOnlyList<ColumnSchema> Result, IReadOnlyList<string> Partials, WindowedPlan State, HistoryPlan History, EventTable Joined)
    : StatePlan(Result, Partials, State)
{
    public const string Table = SplitNames.Joined;

    /// <summary>How long, in microseconds, a joined row may come after the time of each of its events.</summary>
    public long Delay { get; init; }
}

/// <summary>Maintains a result incrementally over states that are stored rows or running totals.</summary>
internal sealed record MaintainedPlan(
    IReadOnlyList<ColumnSchema> Result, IReadOnlyList<string> Partials, WindowedPlan State, IncrementalPlan Incremental)
    : StatePlan(Result, Partials, State);
