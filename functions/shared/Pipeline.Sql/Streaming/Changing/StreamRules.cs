namespace Pipeline.Sql;

/// <summary>What a stream's spec adds to the meaning of its query.</summary>
internal sealed record StreamRules
{
    /// <summary>Events are only ever added, and nothing expires.</summary>
    public static StreamRules None { get; } = new();

    /// <summary>Whether events retract earlier rows.</summary>
    public ChangelogKind Changelog { get; init; }

    /// <summary>The columns that identify a row, so that an event replaces or deletes the row with its key; empty for none.</summary>
    public IReadOnlyList<string> PrimaryKey { get; init; } = [];

    /// <summary>How long a key is retained after its last event, in microseconds; null for no limit.</summary>
    public long? Ttl { get; init; }

    /// <summary>The process function that takes the query's rows; null for none.</summary>
    public ProcessCall? Process { get; init; }

    /// <summary>The live view that the source is; null for a hub. A view takes neither a time to live nor a primary key.</summary>
    public string? View { get; init; }

    /// <summary>Whether the source is a live view with a watermark. Queries read it through subqueries that restore its types.</summary>
    public bool HasViewWatermark { get; init; }

    /// <summary>Whether windows without events are emitted.</summary>
    public bool EmptyWindows { get; init; }

    /// <summary>Whether an update or a rewind may leave rows in a keyed sink that the query no longer has.</summary>
    public bool KeepsStaleRows { get; init; }

    /// <summary>Whether an update or a rewind may lose the events that a hub no longer has.</summary>
    public bool AllowsDataLoss { get; init; }

    /// <summary>The rules by which the stream's state was laid out and partitioned. They hold as long as that state lives.</summary>
    public StateLayout Layout { get; init; } = StateLayout.Current;

    /// <summary>
    /// Whether an earlier version stored the query. Each OVER beside a window then sees one window, and a timeout need not wait.
    /// </summary>
    public bool HasEarlierSemantics { get; init; }

    /// <summary>Whether a change carries the previous row, and there is no key by which to find that.</summary>
    public bool Retracts => Changelog != ChangelogKind.None && PrimaryKey.Count == 0;

    /// <summary>Whether events have the column <see cref="Retractions.Gone"/>.</summary>
    public bool HasDeletes => Changelog != ChangelogKind.None || PrimaryKey.Count > 0;
}

/// <summary>The release whose planner laid out a state. The numbers are stored.</summary>
internal enum StateLayout
{
    /// <summary>Windows do not retract rows, and grouping sets are partitioned by all their keys.</summary>
    Release10 = -1,

    /// <summary>Sums of DOUBLE values are rounded, and the keys of sinks do not affect the partitioning.</summary>
    Release11 = 0,

    /// <summary>The spelling of a query affects its plan, and rows are retracted through reference tables.</summary>
    Release12 = 1,

    /// <summary>
    /// Events exactly one gap apart are in two sessions, duplicates are found within ten minutes by default, and a timeout over changing
    /// rows does not wait.
    /// </summary>
    Release16 = 2,

    Current = 3,
}

/// <summary>How it is known that events carry the previous and the new image of a row.</summary>
internal enum ChangelogKind
{
    /// <summary>They do not.</summary>
    None,

    /// <summary>From column paths such as <c>$.after.amount</c>.</summary>
    Implied,

    /// <summary>From the stream's format.</summary>
    Declared,
}
