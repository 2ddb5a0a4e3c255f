using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>A stream's query, checked and made ready to run. Immutable; compile it once for each definition.</summary>
internal sealed class StreamQuery
{
    private StreamQuery(string sql, IReadOnlyList<StreamSource> sources, IReadOnlyList<TableSchema> references, StreamPlan plan)
    {
        Sql = sql;
        Sources = sources;
        References = [.. references.Where(r => plan.Lineage.References.Contains(r.Name))];
        Plan = plan;
        Window = State is { } windowed ? ToWindow(windowed.Window, sources[0].Rules.Layout) : null;
    }

    /// <summary>The query as it was written.</summary>
    public string Sql { get; }

    /// <summary>What it reads.</summary>
    public StreamSource Source => Sources[0];

    /// <summary>What it reads, with the events that it joins.</summary>
    public IReadOnlyList<StreamSource> Sources { get; }

    /// <summary>The reference tables that it names, out of those that it was compiled with.</summary>
    public IReadOnlyList<TableSchema> References { get; }

    /// <summary>True if it groups by a window; false if it treats each event by itself.</summary>
    public bool IsWindowed => Window is not null;

    /// <summary>The window; null if there is none.</summary>
    public StreamWindow? Window { get; }

    /// <summary>The column whose times make the watermark: that of the window, else the stream's event time.</summary>
    public string TimeColumn => HasHistory ? Source.TimeColumn : State?.Window.TimeColumn ?? Source.TimeColumn;

    /// <summary>The column whose times make the watermark of one of the <see cref="Sources"/>.</summary>
    public string TimeColumnOf(int source) => source == 0 || IsTable ? TimeColumn : Sources[source].TimeColumn;

    /// <summary>The names and types of the result.</summary>
    public IReadOnlyList<ColumnSchema> Result => Plan.Result;

    /// <summary>What the query groups by beside the window: columns of the stream by their names, other expressions as text.</summary>
    public IReadOnlyList<string> GroupKeys => State?.GroupKeys ?? [];

    /// <summary>True if it gives totals over all events, again and again.</summary>
    public bool IsTotal => Window?.Kind == StreamWindowKind.Always;

    /// <summary>True if it looks at other events beside each one: those near it in time, or those before it.</summary>
    public bool HasHistory => History is not null;

    /// <summary>True if rows wait until no event can come any more that would change them, as those of <c>lag</c> and of outer joins do.</summary>
    internal bool HasWaitingRows => History is { OnTime.Count: > 0 };

    /// <summary>For people: the window, the keys and how each aggregate is kept, one line each.</summary>
    public IReadOnlyList<string> Description =>
    [
        .. Window is { } window && !IsTable ? [Describe(window)] : Array.Empty<string>(),
        .. Source.Rules.HasDeletes && !IsTable && !HasHistory
            ? ["retracts a row's contribution when it is updated or deleted"] : Array.Empty<string>(),
        .. GroupKeys.Count > 0 && !IsTable && State?.HoldsEvents != true
            ? [$"groups by {string.Join(", ", GroupKeys)}"] : Array.Empty<string>(),
        .. Plan.Description,
        .. State?.Ttl is { } ttl ? [$"removes a key {Text(ttl)} after its last event"] : Array.Empty<string>(),
        .. Source.Rules.EmptyWindows ? ["emits windows without events"] : Array.Empty<string>(),
    ];

    internal StreamPlan Plan { get; }

    /// <summary>Whether each of its rows may depend on all earlier events of a key.</summary>
    internal bool HasKeyedState => Plan is ProcessPlan || History?.Accumulators is not null;

    /// <summary>What its <see cref="ProcessPlan"/> calls; null for other plans.</summary>
    internal ProcessFunction? Function { get; private init; }

    /// <summary>The layout of its states; null if it emits plain rows.</summary>
    internal WindowedPlan? State => (Plan as StatePlan)?.State;

    /// <summary>The events that it buffers; null if there are none.</summary>
    internal HistoryPlan? History => (Plan as BufferedPlan)?.History ?? (Plan as JoinedWindowPlan)?.History;

    /// <summary>The columns and expressions that decide a group's partition of the shuffle.</summary>
    internal IReadOnlyList<string> ShuffleKeys => [.. State?.Partitioning.Select(key => key.Name) ?? []];

    /// <summary>Whether it is shuffled even where the partitions of its hub hold whole groups.</summary>
    private bool IsAlwaysShuffled { get; init; }

    private bool IsTable => State?.Table is not null;

    /// <summary>Checks a query and makes it ready.</summary>
    /// <param name="sql">One SELECT in DuckDB's dialect with at most one of <c>tumble(t, size)</c>, <c>hop(t, slide, size)</c>, <c>cumulate(t, step, size)</c>,
    /// <c>sliding(t, size)</c> and <c>session(t, gap)</c> in GROUP BY, or several of the first three in GROUPING SETS.</param>
    /// <param name="source">What it reads.</param>
    /// <param name="references">The reference tables that it may join.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    /// <exception cref="SqlException">The query is wrong or cannot run over a stream: what, where, and what to write instead.</exception>
    /// <exception cref="ArgumentException">The source or the reference tables are not usable.</exception>
    public static Task<StreamQuery> CompileAsync(string sql, StreamSource source, IReadOnlyList<TableSchema> references, CancellationToken cancellationToken) =>
        CompileAsync(sql, [source], references, cancellationToken);

    /// <summary>Checks a query over several tables of events, and makes it ready.</summary>
    /// <inheritdoc cref="CompileAsync(string, StreamSource, IReadOnlyList{TableSchema}, CancellationToken)"/>
    public static async Task<StreamQuery> CompileAsync(string sql, IReadOnlyList<StreamSource> sources, IReadOnlyList<TableSchema> references, CancellationToken cancellationToken)
    {
        foreach (var source in sources) Check(source, references);
        var plan = await StreamPlanner.PlanAsync(sql, [.. sources.Select(s => s.ToEventTable())], references, cancellationToken);
        return new StreamQuery(sql, sources, references, plan);
    }

    /// <summary>
    /// Running totals, partitioned so that each key of a sink has one writer: a row that moved to another partition could otherwise be
    /// deleted after it was inserted.
    /// </summary>
    /// <param name="sinkKeys">For each sink that takes changes, the result columns that identify its rows.</param>
    /// <param name="isSeeded">Whether its partitions begin with rows of an earlier generation, which must be routed to them.</param>
    internal StreamQuery ForSinks(IReadOnlyList<IEnumerable<int>> sinkKeys, bool isSeeded)
    {
        if (!IsTotal)
            return this;
        var windowed = State!;
        var keys = (windowed.LooksAcrossGroups ? [] : windowed.Partitioning)
            .Select(key => key with { Results = [.. sinkKeys.Aggregate(key.Results.AsEnumerable(), Enumerable.Intersect)] })
            .Where(key => sinkKeys.Count == 0 || key.Results.Count > 0);
        var plan = Plan switch
        {
            // The events of a join are hashed by their bytes, which rows cannot follow.
            JoinedWindowPlan join when isSeeded => join with
            {
                State = windowed.PartitionedBy([]),
                History = join.History with { Tables = [.. join.History.Tables.Select(table => table with { Keys = [] })] },
            },
            JoinedWindowPlan => Plan,
            _ => (StatePlan)Plan with { State = windowed.PartitionedBy(keys) },
        };
        return new StreamQuery(Sql, Sources, References, plan) { IsAlwaysShuffled = isSeeded };
    }

    /// <summary>This query with the function that its <see cref="ProcessPlan"/> calls.</summary>
    /// <exception cref="SqlException">The query lacks one of its inputs.</exception>
    internal StreamQuery Calling(ProcessFunction function)
    {
        var missing = function.Inputs.Select(one => one.Name).Except(Result.Select(one => one.Name), StringComparer.OrdinalIgnoreCase);
        return missing.FirstOrDefault() is { } name
            ? throw StreamChecks.CannotRun($"the process function {function.Name} needs a column '{name}'. Add it to the SELECT")
            : new StreamQuery(Sql, Sources, References, Plan with { Result = function.Outputs }) { Function = function };
    }

    /// <summary>This query with all states in one partition.</summary>
    internal StreamQuery InOnePartition() => new(Sql, Sources, References, (StatePlan)Plan with { State = State!.PartitionedBy([]) });

    /// <summary>Whether its states mean the same as those of another query, wherever they are.</summary>
    internal bool HasStatesOf(StreamQuery other) =>
        State is { } own && other.State is { } before && ((StatePlan)Plan).Partials.SequenceEqual(((StatePlan)other.Plan).Partials)
        && own.StateColumns.SequenceEqual(before.StateColumns)
        && own.Merges.SequenceEqual(before.Merges) && own.IsOrdered == before.IsOrdered
        && (before.Table?.Needed ?? []).All(needed => own.Table?.Needed.GetValueOrDefault(needed.Key) == needed.Value)
        && (History?.OnArrival ?? []).SequenceEqual(other.History?.OnArrival ?? [])
        && (History?.OnTime ?? []).SequenceEqual(other.History?.OnTime ?? [])
        && (!HasHistory || GoesOnWithEventsOf(other));

    /// <summary>Whether the events that another query remembers are enough for this one.</summary>
    /// <param name="other">The other query.</param>
    public bool RemembersNoMoreThan(StreamQuery other) =>
        GoesOnWithEventsOf(other) && History!.Tables.Zip(other.History!.Tables).All(t => t.First.Keep <= t.Second.Keep && (t.First.KeptSql is null || t.First.KeptSql == t.Second.KeptSql));

    /// <summary>Whether this query can go on with the events that another one remembers: they are in the same places, and wait for the same moments.</summary>
    internal bool GoesOnWithEventsOf(StreamQuery other) =>
        History is { } history && other.History is { } before && (history.Waits, history.OnTime.Count, history.Tables.Count) == (before.Waits, before.OnTime.Count, before.Tables.Count)
        && history.Accumulators?.DueSql == before.Accumulators?.DueSql
        && history.Tables.Zip(before.Tables).All(t => t.First.Keys.SequenceEqual(t.Second.Keys) && (!HasWaitingRows || t.First.Reach == t.Second.Reach));

    /// <summary>An event is late once the watermark, less the allowed lateness, is so many microseconds behind it; null where windows decide, or nothing does.</summary>
    /// <param name="source">Which of the <see cref="Sources"/> it is of.</param>
    public long? Reach(int source) => History?.Tables[source].Reach;

    /// <summary>The columns by which events are brought together for a query that looks at others; empty where all must come together.</summary>
    /// <param name="source">Which of the <see cref="Sources"/> they are of.</param>
    public IReadOnlyList<string> HistoryKeys(int source) => History?.Tables[source].Keys ?? [];

    /// <summary>Whether events that the query looks at together may come through several partitions.</summary>
    /// <param name="partitionKey">The columns whose values senders used as the partition key.</param>
    public bool GathersEvents(IReadOnlyList<string> partitionKey) =>
        HasHistory && (Sources.Count > 1 || partitionKey.Count == 0 || !partitionKey.All(p => HistoryKeys(0).Contains(p, StringComparer.OrdinalIgnoreCase)));

    /// <summary>Whether the states of another query are those of this one, so that its open windows can go on.</summary>
    /// <param name="other">The other query.</param>
    /// <param name="partitionKey">The columns whose values senders used as the partition key.</param>
    public bool SharesStateWith(StreamQuery other, IReadOnlyList<string> partitionKey) =>
        Window is { } window && other.Window is { } before && window.IsLike(before) && TimeColumn == other.TimeColumn && Shuffle(partitionKey) == other.Shuffle(partitionKey)
        && (Shuffle(partitionKey) != ShuffleBy.Keys
            || State!.Partitioning.Select(key => key.State)
                .SequenceEqual(other.State!.Partitioning.Select(key => key.State)))
        && HasStatesOf(other) && Plan.GetType() == other.Plan.GetType();

    /// <summary>How the states of a windowed query must be brought together before windows close.</summary>
    /// <param name="partitionKey">The columns whose values senders used as the partition key; events of equal values come through one partition.</param>
    public ShuffleBy Shuffle(IReadOnlyList<string> partitionKey)
    {
        if (State is not { } windowed)
        {
            return ShuffleBy.Nothing;
        }

        if (windowed.LooksAcrossGroups || windowed.Keys.Count == 0)
        {
            return windowed is { Window.Function: "tumble", EmptyStateSql: null } ? ShuffleBy.Window : ShuffleBy.Everything;
        }

        return (Sources.Count == 1 || HasHistory) && !IsAlwaysShuffled
            && partitionKey.Count > 0 && partitionKey.All(p => ShuffleKeys.Contains(p, StringComparer.OrdinalIgnoreCase))
            ? ShuffleBy.Nothing
            : ShuffleBy.Keys;
    }

    /// <summary>True if the states of more than one partition must be brought together before windows close.</summary>
    /// <param name="partitionKey">The columns whose values senders used as the partition key.</param>
    public bool NeedsShuffle(IReadOnlyList<string> partitionKey) => Shuffle(partitionKey) != ShuffleBy.Nothing;

    private static StreamWindow ToWindow(WindowCall call, StateLayout layout) => new(
        call.Function switch
        {
            "tumble" => StreamWindowKind.Tumbling,
            "hop" => StreamWindowKind.Hopping,
            "cumulate" => StreamWindowKind.Cumulating,
            WindowCall.Several => StreamWindowKind.Several,
            "sliding" => StreamWindowKind.Sliding,
            WindowCall.Always => StreamWindowKind.Always,
            _ => StreamWindowKind.Session,
        },
        call.Size, call.Slide, call.Offset)
    {
        Calendar = call.Calendar,
        Parts = call.Parts.Count == 0 ? [] : [.. call.Parts.Select(part => ToWindow(part, layout))],
        SplitsAtGap = call.Function == "session" && layout <= StateLayout.Release16,
    };

    private static string Describe(StreamWindow window)
    {
        var size = Text(window.Size);
        var distance = window.Kind == StreamWindowKind.Cumulating ? window.Size : window.Slide;
        var moved = distance == 0 ? 0 : (window.Offset - WindowCall.Origin) % distance;
        var offset = moved == 0 ? "" : $", offset by {Text(moved < 0 ? moved + distance : moved)}";
        return window.Kind switch
        {
            StreamWindowKind.Several => string.Join("; ", window.Parts.Select(Describe)),
            StreamWindowKind.Cumulating when window.Calendar is { } days =>
                $"cumulating windows of {days.Step}, step {Text(window.Slide)}, in the time zone {days.Zone}",
            StreamWindowKind.Cumulating => $"cumulating windows of {size}, step {Text(window.Slide)}{offset}",
            _ when window.Calendar is { } calendar => $"tumbling windows of {calendar.Step} in the time zone {calendar.Zone}",
            StreamWindowKind.Tumbling => $"tumbling windows of {size}{offset}",
            StreamWindowKind.Hopping => $"hopping windows of {size} every {Text(window.Slide)}{offset}",
            StreamWindowKind.Sliding => $"sliding windows of {size}",
            StreamWindowKind.Always => "running totals over all events, emitted as they change",
            _ => $"session windows with a gap of {size}",
        };
    }

    private static string Text(long microseconds) => TimeSpan.FromMicroseconds(microseconds).ToString("c", CultureInfo.InvariantCulture);

    private static void Check(StreamSource source, IReadOnlyList<TableSchema> references)
    {
        if (source.Columns.Count == 0)
        {
            throw new ArgumentException("A stream needs at least one column.", nameof(source));
        }

        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase) { EventBatch.EnqueuedTimeColumn, EventBatch.SequenceNumberColumn };
        if (source.Columns.FirstOrDefault(c => !names.Add(c.Name)) is { } taken)
        {
            throw new ArgumentException($"Column {taken.Name} already exists; every stream has {EventBatch.EnqueuedTimeColumn} and {EventBatch.SequenceNumberColumn}.", nameof(source));
        }

        if (source.Columns.FirstOrDefault(c =>
            c.Name.StartsWith(SplitNames.Prefix, StringComparison.OrdinalIgnoreCase) || c.Name.Length == 0) is { } reserved)
        {
            throw new ArgumentException($"Column '{reserved.Name}': a name must not be empty or start with {SplitNames.Prefix}.", nameof(source));
        }

        if (source.EventTime is { } time && !string.Equals(time, EventBatch.EnqueuedTimeColumn, StringComparison.OrdinalIgnoreCase)
            && !source.Columns.Any(c => c.Type == EventColumnType.Timestamp && string.Equals(c.Name, time, StringComparison.OrdinalIgnoreCase)))
        {
            throw new ArgumentException($"The event time '{time}' is not a TIMESTAMP column of the stream.{NearestName.Hint(time, source.Columns.Where(c => c.Type == EventColumnType.Timestamp).Select(c => c.Name))}", nameof(source));
        }

        var tables = new HashSet<string>(StringComparer.OrdinalIgnoreCase) { source.Hub, StreamSource.Table };
        if (references.FirstOrDefault(r => !tables.Add(r.Name)) is { } table)
        {
            throw new ArgumentException($"Reference table {table.Name} has the same name as the stream or another table.", nameof(references));
        }
    }
}
