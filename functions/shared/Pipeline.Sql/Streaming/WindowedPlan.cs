namespace Pipeline.Sql;

/// <summary>The part of a <see cref="StreamPlan"/> that only windows need.</summary>
/// <param name="Window">The window.</param>
/// <param name="GroupKeys">What is grouped by beside the window: the names of the stream's columns, or the texts of expressions.</param>
/// <param name="Pane">The name of the state's column with the start of the pane, in microseconds; of <paramref name="BlockColumns"/> the window's start.</param>
/// <param name="Keys">The names of the state's columns with the group keys, in the order of <paramref name="GroupKeys"/>.</param>
/// <param name="FinerKeys">The names of the state's columns with values of aggregates by which states are grouped too.</param>
/// <param name="StateColumns">All columns of a state: the keys and the pane, the finer keys, for sessions <see cref="First"/> and <see cref="Last"/>, the aggregates' states.</param>
/// <param name="Merges">For each aggregate's state, the select item that merges it; reads <see cref="SplitNames.Order"/> where <paramref name="IsOrdered"/>.</param>
/// <param name="IsOrdered">True if a result depends on the order of events.</param>
/// <param name="LooksAcrossGroups">True if the rows of a window depend on each other (LIMIT, QUALIFY, window functions), so that they must meet in one place.</param>
/// <param name="Block">The name under which <paramref name="FinalSql"/> reads states: <see cref="BlockColumns"/>, with TIMESTAMPs for the window's start and end.</param>
/// <param name="BlockColumns">The columns that it reads of each state.</param>
/// <param name="EndColumn">Which of them is the window's end.</param>
/// <param name="FinalSql">
/// States, each under the window that it belongs to, to rows of the result: columns <see cref="Start"/>, <see cref="End"/> and the
/// result's by position, in the order of the windows' ends and of the rows within a window.
/// </param>
internal sealed record WindowedPlan(
    WindowCall Window,
    IReadOnlyList<string> GroupKeys,
    string Pane,
    IReadOnlyList<string> Keys,
    IReadOnlyList<string> FinerKeys,
    IReadOnlyList<ColumnSchema> StateColumns,
    IReadOnlyList<string> Merges,
    bool IsOrdered,
    bool LooksAcrossGroups,
    string Block,
    IReadOnlyList<ColumnSchema> BlockColumns,
    string EndColumn,
    string FinalSql)
{
    public const string Start = SplitNames.Prefix + "window_start";
    public const string End = SplitNames.Prefix + "window_end";

    /// <summary>The state's column with the time of the first event, in microseconds; of sessions only.</summary>
    public const string First = SplitNames.Prefix + "first";

    /// <summary>The state's column with the time of the last event, in microseconds; of sessions only.</summary>
    public const string Last = SplitNames.Prefix + "last";

    /// <summary>The state's column that keeps events apart which may be a <see cref="Ttl"/> away from each other.</summary>
    public const string TtlBucket = SplitNames.Prefix + "d_ttl";

    /// <summary>What decides a state's partition of the shuffle; null for all <see cref="Keys"/>.</summary>
    public IReadOnlyList<PartitionColumn>? ShuffleKeys { get; init; }

    /// <summary>What decides a state's partition of the shuffle.</summary>
    public IReadOnlyList<PartitionColumn> Partitioning => ShuffleKeys ?? [.. Keys.Select((_, i) => PartitionColumnOf(i))];

    /// <summary>Whether the <see cref="Keys"/> are the columns of events, and not what the query groups by.</summary>
    public bool HoldsEvents { get; init; }

    /// <summary>The stored rows that the states are; null if they are those of the query's aggregates.</summary>
    public TableState? Table { get; init; }

    /// <summary>Of running totals: how long a key is retained after its last event, in microseconds; null for no limit.</summary>
    public long? Ttl { get; init; }

    /// <summary>A query for the aggregates' states of a window or a total without events; null if that has no row.</summary>
    public string? EmptyStateSql { get; init; }

    /// <summary>One of the <see cref="Keys"/>, as a column to partition by.</summary>
    public PartitionColumn PartitionColumnOf(int key) =>
        new(GroupKeys.ElementAtOrDefault(key) ?? Keys[key], StateColumns.First(c => c.Name == Keys[key]), []);

    /// <summary>The plan with its states hash-partitioned by some columns; without any, one partition holds all.</summary>
    public WindowedPlan PartitionedBy(IEnumerable<PartitionColumn> columns)
    {
        var keys = columns.ToList();
        return this with { ShuffleKeys = keys, LooksAcrossGroups = keys.Count == 0 };
    }
}

/// <summary>A value by which states are hash-partitioned.</summary>
/// <param name="Name">The column of the stream, or the text of an expression.</param>
/// <param name="State">Its SQL over a state, and its type.</param>
/// <param name="Results">The result's columns that hold it.</param>
internal sealed record PartitionColumn(string Name, ColumnSchema State, IReadOnlyList<int> Results);
