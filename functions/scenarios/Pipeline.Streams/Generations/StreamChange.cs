using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>How a stream goes on once its spec has changed.</summary>
/// <param name="Says">What happens, for people.</param>
/// <param name="From">Where in the log a new generation begins; null where the old one goes on.</param>
/// <param name="IsReplay">Whether it makes windows again.</param>
internal sealed record StreamChange(string Says, StreamStart? From = null, bool IsReplay = false)
{
    /// <summary>The sources whose stored rows the new generation takes over.</summary>
    public IReadOnlyList<int> Retained { get; init; } = [];

    /// <summary>Whether its output replaces that of all earlier generations, even those that have read other sources.</summary>
    public bool ReplacesAll { get; init; }

    /// <summary>Whether the tables of temporal joins are read again.</summary>
    public bool RereadsTables { get; init; }

    /// <inheritdoc cref="StreamDefinition.Origin"/>
    public StreamStart? Origin { get; init; }
}

/// <summary>Decides that so that no window is lost, and none is published with a part of its events.</summary>
internal sealed class StreamChanges(StateStore states, IPartitionLog log)
{
    private const string Lacks = " The first rows may be missing events from before the change; to recompute all rows, rewind to the earliest event.";

    // Windows with different offsets may never start together.
    private const int MaxCommonSteps = 100;

    // What tells which events there are, and what is in them. The columns may become more.
    private static readonly string[] s_events = ["hub", "format", "properties", "eventTime", "partitionKey", "join", "tables",
        "deduplicate", "primaryKey", "appendOnly", "process"];

    // What decides about the results beside these.
    private static readonly string[] s_results = ["columns", "query", "score", "watermark", "emptyWindows"];

    /// <summary>Decides.</summary>
    /// <param name="old">The definition that is there.</param>
    /// <param name="active">The stream as it runs; null where it cannot run.</param>
    /// <param name="document">The new spec.</param>
    /// <param name="changed">The same, compiled.</param>
    /// <param name="now">The time.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<StreamChange> DecideAsync(
        StreamDefinition old, ActiveStream? active, JsonElement document, CompiledStream changed, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (active?.Query.IsTotal == false && changed.Query is { IsTotal: true, Plan.HasCallsAcrossWindows: true })
        {
            throw new SpecException("/query", "An OVER across windows needs the earlier windows, whose rows this stream cannot replace. "
                + "Drop it, and create it again.");
        }

        if (ViewRules.Decide(old, active, document, changed) is { } ofViews) return ofViews;
        var change = await ChooseAsync(old, active, document, changed, now, cancellationToken);
        var tables = changed.Spec.Sources.Index().Where(source => source.Item.Rules.HasDeletes).Select(source => source.Index).ToList();
        if (change.From is not { } start || changed.Query is not { HasHistory: true, IsTotal: false } || tables.Count == 0
            || !Same("from", old.Spec, document))
            return change;

        // The versions of a temporal join's tables are no part of a handover.
        Dictionary<int, long>? OfEvents(IReadOnlyDictionary<int, long>? positions) =>
            positions?.Where(position => !tables.Contains(HubPartition.Of(position.Key).Source)).ToDictionary();
        return change with
        {
            Says = $"{change.Says.Replace(Lacks, "", StringComparison.Ordinal)} It reads its tables again from their start.",
            From = start with { After = OfEvents(start.After), Since = OfEvents(start.Since) },
            RereadsTables = true,
        };
    }

    private async Task<StreamChange> ChooseAsync(
        StreamDefinition old, ActiveStream? active, JsonElement document, CompiledStream changed, DateTimeOffset now,
        CancellationToken cancellationToken)
    {
        if (active?.Query.IsTotal == true && changed.Query.IsTotal
            && await OfTotalsAsync(active, document, changed, now, cancellationToken) is { } ofTotals)
            return ofTotals;
        if (ReadsOtherHub(old, document))
            return await BeginAsync(old, active, document, changed.Spec.From, now, cancellationToken);
        if (!Same("from", old.Spec, document))
            return new StreamChange(
                "It starts at the 'from' position.",
                changed.Spec.From is { Earliest: false, Time: null } start ? start with { Time = now } : changed.Spec.From);
        var hasSameEvents = Array.TrueForAll(s_events, field => Same(field, old.Spec, document));
        if (ComputesSame(old, document, changed) && HasSameRules(old, active, document, changed))
            return new StreamChange("It continues from its current position.");
        if (KeepsHistory(active, document, changed))
            return new StreamChange($"It retains its buffered events.{(changed.Query.RemembersNoMoreThan(active!.Query) ? "" : Lacks)}");
        if (changed.Query.HasKeyedState)
        {
            // Plain rows are replaced by the partition that wrote them.
            return changed.GathersEvents == old.GathersEvents && active?.Query.IsWindowed != true
                ? new StreamChange("It reads the log again from its start, and replaces its rows.", old.From, IsReplay: true)
                : throw new SpecException("/query", "The state of each key needs all events, whose rows this stream cannot replace. "
                    + "Create a new stream.");
        }

        if (active is null || !active.Query.IsWindowed)
            return new StreamChange($"It continues with the next events.{(changed.Query.HasHistory ? Lacks : "")}", await BehindAsync(old, now, cancellationToken));
        if (hasSameEvents && KeepsColumns(old.Spec, document) && active.Compiled.Result.SequenceEqual(changed.Result) && changed.Query.SharesStateWith(active.Query, changed.Spec.PartitionKey))
            return new StreamChange("It keeps its open windows.");
        var oldest = await OldestOpenAsync(active, now, open => StartOfBoth(active.Query, changed.Query, open), cancellationToken);
        return new StreamChange("It restarts at the first event of its oldest open window.", oldest, IsReplay: true);
    }

    // The start of the first new window with events of an open one. It cuts no old window, whose events would then count twice.
    private static long StartOfBoth(StreamQuery old, StreamQuery changed, long open)
    {
        if (old.IsTotal || changed is not { IsTotal: false, Window: { } after } || after.IsLike(old.Window!)) return open;
        var since = after.OldestOpen(open);
        if (old.Window!.Kind != StreamWindowKind.Tumbling || after.Kind != StreamWindowKind.Tumbling) return since;
        for (var (step, start) = (0, since); step < MaxCommonSteps; step++, start = after.OldestOpen(old.Window.OldestOpen(start)))
        {
            if (old.Window.OldestOpen(start) == start) return start;
        }

        return since;
    }

    /// <summary>Whether a spec makes the same rows of the same events as the stored one.</summary>
    public static bool ComputesSame(StreamDefinition old, JsonElement document, CompiledStream changed) =>
        s_events.Concat(s_results).All(field => Same(field, old.Spec, document)) && old.Model == changed.Model;

    /// <summary>Whether a spec computes the same as the stored one, so that it must be planned as that was.</summary>
    public static bool KeepsLayout(StreamDefinition old, ActiveStream? active, JsonElement document)
    {
        // Applying the spec again is how the windows of version 1.0 begin to retract rows. Only open windows are replayed for it.
        var isUpgraded = old.StateLayout == StateLayout.Release10 && active?.Query is { IsWindowed: true, IsTotal: false };
        return !isUpgraded && document.ValueKind == JsonValueKind.Object
            && s_events.Concat(["from", "query"]).All(field => Same(field, old.Spec, document));
    }

    /// <summary>Whether a stream that looks at other events goes on with those that it remembers.</summary>
    public static bool KeepsHistory(ActiveStream? active, JsonElement document, CompiledStream changed) =>
        active?.Query is { HasHistory: true, IsWindowed: false } && !changed.Query.IsWindowed
        && changed.Query.GoesOnWithEventsOf(active.Query) && active.Compiled.Result.SequenceEqual(changed.Result)
        && Same("from", active.Definition.Spec, document) && Array.TrueForAll(s_events, field => Same(field, active.Definition.Spec, document)) && KeepsColumns(active.Definition.Spec, document);

    /// <summary>Whether two specs give a query the same events, in the same windows.</summary>
    public static bool HaveSameInput(JsonElement old, JsonElement document) => KeepsColumns(old, document)
        && s_events.Concat(["pseudonyms", "watermark", "late", "emptyWindows"]).All(field => Same(field, old, document));

    /// <summary>Whether a hub has taken the place of another one, whose events are numbered otherwise.</summary>
    public static bool ReadsOtherHub(StreamDefinition old, JsonElement document) => old.Hubs.Zip(StreamDefinition.HubsOf(document)).Any(hubs => !SameHub(hubs.First, hubs.Second));

    /// <summary>Where a replay begins so that no open window is lost: with its first event, where the wish comes later.</summary>
    /// <param name="stream">The stream as it runs.</param>
    /// <param name="wish">From where somebody wants the results again.</param>
    /// <param name="now">The time.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<StreamStart> ReplayAsync(ActiveStream stream, StreamStart wish, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (wish is { Earliest: true, After: null })
            return wish;
        var places = await LoadAsync(stream.Definition, cancellationToken);
        var hasWindows = stream.Query is { IsWindowed: true, IsTotal: false };
        var open = hasWindows ? await OpenWindowsAsync(stream, places, start => start, cancellationToken) : [];
        var (after, since) = (new Dictionary<int, long>(), new Dictionary<int, long>());
        var wished = stream with { Definition = stream.Definition with { From = wish, IsReplay = true, UpdatedAt = now } };
        foreach (var number in await stream.InputsAsync(log, cancellationToken))
        {
            var (source, partition) = HubPartition.Of(number);
            var read = places.GetValueOrDefault(stream.Place(StreamStage.Input, number))?.LastSequence ?? -1;
            // Partitions that nobody has named go on where they are.
            var last = wish.After?.TryGetValue(number, out var named) == true ? named
                : wish.After is not null && read >= 0 ? read
                : await log.FirstSinceAsync(stream.Definition.Hubs[source], partition, wish.Time ?? now, cancellationToken) - 1;
            after[number] = last;
            if (!hasWindows
                || await ReplayStart.OfPartitionAsync(wished, wish with { After = after }, number, log, cancellationToken) is not { } whole)
                continue;
            since[number] = whole;
            if (open.TryGetValue(number, out var own) && own.Since < whole)
                (after[number], since[number]) = (Math.Min(own.After, last), own.Since);
        }
        return wish with { After = after, Since = hasWindows ? since : null };
    }

    // Null where the state continues as it is, or the spec asks for another start.
    private async Task<StreamChange?> OfTotalsAsync(
        ActiveStream active, JsonElement document, CompiledStream changed, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var (old, update) = (active.Definition, new TotalsUpdate(active, document, changed));
        update.CheckSinks();
        var (hubs, movesHub) = (StreamDefinition.HubsOf(document), ReadsOtherHub(old, document));
        if (!movesHub && !Same("from", old.Spec, document))
            return null;
        var hasSameState = !movesHub && Array.TrueForAll(s_events, field => Same(field, old.Spec, document))
            && TtlOf(old.Spec) == TtlOf(document) && KeepsColumns(old.Spec, document)
                && active.Compiled.Result.SequenceEqual(changed.Result)
            && changed.Query.SharesStateWith(active.Query, changed.Spec.PartitionKey)
            && changed.ReadsViewsTogether == active.Compiled.ReadsViewsTogether;
        // Pending output knows its sinks by their positions.
        if (hasSameState
            && (Same("sinks", old.Spec, document) || (await LoadAsync(old, cancellationToken)).Values.All(s => s.Outbox is [])))
        {
            return new StreamChange(Same("query", old.Spec, document)
                ? "It continues from its current position."
                : "It keeps its state, and replaces its result.");
        }

        var (continuing, origin) = (update.Continuing.ToList(), old.Origin ?? old.From);
        var start = changed.Spec.From is { Earliest: false, Time: null } ? changed.Spec.From with { Time = now } : changed.Spec.From;
        bool IsKnown(int number) => HubPartition.Of(number).Source is var source && source < Math.Min(hubs.Count, old.Hubs.Count)
            && SameHub(old.Hubs[source], hubs[source]);

        var known = (origin.After ?? new Dictionary<int, long>()).Where(position => IsKnown(position.Key)).ToList();
        origin = (movesHub ? start : origin) with { After = known.ToDictionary(), Since = null };
        var current = (await BehindAsync(old, now, cancellationToken)).After!
            .Where(position => IsKnown(position.Key) && continuing.Contains(HubPartition.Of(position.Key).Source));
        var goesOn = start.Time == now ? "continues with the next events of" : "starts at 'from' in";
        var says = continuing.Count < hubs.Count ? "It reads the log again from its start, and then replaces its result."
            : movesHub ? $"It keeps its state, and {goesOn} the new hub."
            : "It keeps its state, and replaces its result.";
        return new StreamChange(says, origin with { After = current.Concat(known).DistinctBy(p => p.Key).ToDictionary() }, IsReplay: true)
        {
            Retained = [.. continuing.Union(update.Replayable)],
            Origin = origin,
        };
    }

    private async Task<StreamChange> BeginAsync(StreamDefinition old, ActiveStream? active, JsonElement document, StreamStart start, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var hubs = StreamDefinition.HubsOf(document);
        var others = (await BehindAsync(old, now, cancellationToken)).After!.Where(p => HubPartition.Of(p.Key).Source is var source && source < hubs.Count && SameHub(old.Hubs[source], hubs[source]));
        var isFromNow = start is { Earliest: false, Time: null };
        return new StreamChange(
            $"It {(active?.Query.IsWindowed == true ? "closes its open windows and starts" : "starts")} "
            + $"{(isFromNow ? "with the next events of the new hub" : "at the 'from' position in the new hub")}.",
            start with { Time = isFromNow ? now : start.Time, After = others.ToDictionary() });
    }

    /// <summary>Where a stream is now. A partition that has committed nothing yet is where it was to begin.</summary>
    public async Task<StreamStart> BehindAsync(StreamDefinition old, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var after = Begun(old);
        foreach (var place in await states.PlacesAsync(old.Name, old.Generation, cancellationToken))
        {
            if (place.Stage == StreamStage.Input && (await states.LoadAsync(place, cancellationToken)).State is { LastSequence: >= 0 } state)
                after[place.Partition] = state.LastSequence;
        }
        return old.From with { Time = old.From.Earliest ? null : old.From.Time ?? now, After = after, Since = null };
    }

    /// <summary>The first events of the oldest open windows.</summary>
    /// <param name="stream">The stream as it runs.</param>
    /// <param name="now">The time.</param>
    /// <param name="earlier">Given the start of the oldest open window, the event time from which windows are wanted again.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<StreamStart> OldestOpenAsync(
        ActiveStream stream, DateTimeOffset now, Func<long, long> earlier, CancellationToken cancellationToken)
    {
        var old = stream.Definition;
        var places = await LoadAsync(old, cancellationToken);
        var open = await OpenWindowsAsync(stream, places, earlier, cancellationToken);
        var (after, since) = (Begun(old), old.From.Since?.ToDictionary() ?? []);
        foreach (var (partition, own) in open) (after[partition], since[partition]) = own;
        return old.From with { Time = old.From.Earliest ? null : old.From.Time ?? now, After = after, Since = since };
    }

    /// <summary>The event of an input partition behind which its log has all events of a time or later.</summary>
    public async Task<long> LastBeforeAsync(ActiveStream stream, int partition, PartitionState state, long time, CancellationToken ct) =>
        LogMark.FirstSince(await MarksAsync(stream, partition, state, ct), time) - 1
        ?? (state.LastSequence >= 0 ? state.LastSequence : Begun(stream.Definition).GetValueOrDefault(partition, -1));

    /// <summary>The marks of an input partition, with one for the events before its replay if it has none of those.</summary>
    public async Task<IReadOnlyList<LogMark>> MarksAsync(ActiveStream stream, int partition, PartitionState state, CancellationToken ct)
    {
        var old = stream.Definition;
        if (ReplayedSince(stream, partition, state) is not { } since
            || (state.Marks is [var first, ..] && first.First <= Begun(old).GetValueOrDefault(partition, -1)))
            return state.Marks;
        var (source, number) = HubPartition.Of(partition);
        var beginning = stream.Spec.From.Earliest ? 0
            : await log.FirstSinceAsync(old.Hubs[source], number, stream.Spec.From.Time ?? old.CreatedAt, ct);
        return state.Marks is [var own, ..] && own.First <= beginning ? state.Marks
            : [new LogMark(beginning, since - GapOf(stream) - 1), .. state.Marks];
    }

    /// <summary>The last commits of a stream's partitions.</summary>
    public async Task<Dictionary<StreamPlace, PartitionState>> LoadAsync(StreamDefinition stream, CancellationToken cancellationToken)
    {
        var places = new Dictionary<StreamPlace, PartitionState>();
        foreach (var place in await states.PlacesAsync(stream.Name, stream.Generation, cancellationToken))
            places[place] = (await states.LoadAsync(place, cancellationToken)).State;
        return places;
    }

    // By partition, behind which event the oldest open window begins, and when. A partition that has closed no window has no entry.
    private async Task<Dictionary<int, (long After, long Since)>> OpenWindowsAsync(
        ActiveStream stream, Dictionary<StreamPlace, PartitionState> places, Func<long, long> earlier, CancellationToken cancellationToken)
    {
        long? together = null;
        foreach (var place in stream.Shuffles)
            together = Math.Min(together ?? long.MaxValue, places.TryGetValue(place, out var state) && await OldestOpenAsync(stream, place, state, cancellationToken) is { } open ? open : long.MinValue);
        var found = new Dictionary<int, (long After, long Since)>();
        foreach (var (place, state) in places.Where(p => p.Key.Stage == StreamStage.Input))
        {
            var oldest = stream.Compiled.IsShuffled ? together : await OldestOpenAsync(stream, place, state, cancellationToken);
            var replayed = ReplayedSince(stream, place.Partition, state);
            // The states of earlier versions have no marks.
            var open = Math.Max(state.Marks.Count > 0 ? oldest ?? long.MinValue : long.MinValue, replayed ?? long.MinValue);
            if (open == long.MinValue) continue;
            var since = earlier(open);
            found[place.Partition] = state.Marks.Count == 0 && since == open
                ? (Begun(stream.Definition).GetValueOrDefault(place.Partition, -1), since)
                : (await LastBeforeAsync(stream, place.Partition, state, since - GapOf(stream), cancellationToken), since);
        }
        return found;
    }

    // Of a session, the events just before are wanted too: they tell whether it had begun.
    private static long GapOf(ActiveStream stream) => stream.Query.Window is { Kind: StreamWindowKind.Session } session ? session.Size : 0;

    private static long? ReplayedSince(ActiveStream stream, int partition, PartitionState state) => state.ReplayedSince
        ?? (stream.Definition.IsReplay && stream.Definition.From.Since?.TryGetValue(partition, out var since) == true ? since : null);

    private async Task<long?> OldestOpenAsync(ActiveStream stream, StreamPlace place, PartitionState state, CancellationToken cancellationToken)
    {
        using var folder = TaskFolder.Create();
        using var task = await StreamTask.OpenAsync(stream.Query, new StreamTaskOptions { Folder = folder.Path }, cancellationToken);
        await task.RestoreAsync(await states.CopyAsync(state.RowFiles(), folder, cancellationToken), state.Position, cancellationToken);
        return task.OldestOpen();
    }

    private static Dictionary<int, long> Begun(StreamDefinition old) => new((IEnumerable<KeyValuePair<int, long>>?)old.From.After ?? []);

    private static bool HasSameRules(StreamDefinition old, ActiveStream? active, JsonElement document, CompiledStream changed) =>
        TtlOf(old.Spec) == TtlOf(document) && (active is null || (active.Spec.Rules.Changelog == changed.Spec.Rules.Changelog
            && active.Query.ShuffleKeys.SequenceEqual(changed.Query.ShuffleKeys)));

    private static string? TtlOf(JsonElement spec) => RowChanges.Field(RowChanges.Field(spec, "state"), "ttl").ToString();

    /// <summary>Whether two names mean the same hub or topic.</summary>
    public static bool SameHub(string a, string b) =>
        a == b || (KafkaTopic.Of(a) is null && a.Equals(b, StringComparison.OrdinalIgnoreCase));

    private static bool KeepsColumns(JsonElement old, JsonElement changed) =>
        old.GetProperty("columns").EnumerateObject().All(column => changed.GetProperty("columns").TryGetProperty(column.Name, out var other) && JsonElement.DeepEquals(column.Value, other));

    /// <summary>Whether two specs have the same value in a field.</summary>
    public static bool Same(string field, JsonElement a, JsonElement b)
    {
        var (left, right) = (a.TryGetProperty(field, out var x) ? x : default, b.TryGetProperty(field, out var y) ? y : default);
        return left.ValueKind == JsonValueKind.Undefined || right.ValueKind == JsonValueKind.Undefined
            ? left.ValueKind == right.ValueKind
            : JsonElement.DeepEquals(left, right);
    }
}
