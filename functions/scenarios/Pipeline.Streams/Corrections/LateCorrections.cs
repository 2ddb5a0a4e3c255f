namespace Pipeline.Streams;

/// <summary>What it takes to correct a stream's result.</summary>
/// <param name="Late">The events that it lacks.</param>
/// <param name="Obstacle">Why it does not happen in the background; null if it does.</param>
/// <param name="Events">How many events are read again.</param>
internal sealed record CorrectionPlan(LateEvents Late, CorrectionObstacle? Obstacle, long Events = 0)
{
    /// <summary>Whether FLUSH corrects it.</summary>
    public bool IsPossible => Obstacle is null || Obstacle == CorrectionObstacle.WaitsForFlush;
}

/// <summary>
/// Corrects results whose windows the state no longer holds. A new generation reads the hub again from the first event of the oldest such
/// window, or reads its views again, and replaces what was emitted since.
/// </summary>
internal sealed class LateCorrections(
    StreamChanges changes, StreamGenerations generations, StaleRowGuard staleRows, Quarantine quarantine, WorkerServices services)
{
    /// <summary>The longest time for which a correction in the background is put off.</summary>
    public static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);

    // A tenth of a core's rate, so that replays take no more than that share of the time.
    private const long EventsOfASecond = 50_000;

    // Late events often come together.
    private static readonly TimeSpan s_minPause = TimeSpan.FromSeconds(1);

    /// <summary>The plan for a stream, given the last commits of its partitions; null if its result lacks no late event.</summary>
    public async Task<CorrectionPlan?> PlanAsync(ActiveStream stream, Dictionary<StreamPlace, PartitionState> states, CancellationToken ct)
    {
        if (LateEvents.Of(states.Values) is not { } late) return null;
        if (LatePolicy.FindObstacle(stream.Compiled) is { } obstacle) return new CorrectionPlan(late, obstacle);
        if (late.AreInherited) return new CorrectionPlan(late, CorrectionObstacle.QueryChanged);
        var (events, next) = (states.Values.Sum(state => state.Counters.Events), stream.Definition);
        if (!stream.Spec.Rules.HasViewWatermark)
        {
            next = next with { From = await FindStartAsync(stream, states, late, ct) };
            var firsts = await FirstEventsAsync(next, states, ct);
            events = firsts.Sum(first => states[first.Key].LastSequence + 1 - first.Value);
            if (await FindObstacleAsync(stream, next, states, late, firsts, events, ct) is { } found) return new(late, found, events);
        }

        var isCheap = LatePolicy.CorrectsInBackground(stream.Compiled) && PauseFor(events) <= MaxPause;
        return new CorrectionPlan(late, isCheap ? null : CorrectionObstacle.WaitsForFlush, events);
    }

    /// <summary>When a stream is to be corrected in the background; null for never.</summary>
    public async Task<DateTimeOffset?> DueAtAsync(ActiveStream stream, CancellationToken ct)
    {
        var states = await changes.LoadAsync(stream.Definition, ct);
        if (await PlanAsync(stream, states, ct) is not { Obstacle: null } plan) return null;
        // A correction replaces only the results of its own line of generations, so the first of those must have replaced the earlier ones.
        if (stream.Definition.IsReplay && !await HasCaughtUpAsync(stream, states, ct)) return services.Time.GetUtcNow() + s_minPause;
        var paused = stream.Definition.UpdatedAt + (stream.Definition.Generation > 1 ? PauseFor(plan.Events) : TimeSpan.Zero);
        return paused > plan.Late.FirstAt + s_minPause ? paused : plan.Late.FirstAt + s_minPause;
    }

    /// <summary>Whether a stream's result lacks events, and can be corrected.</summary>
    public async Task<bool> IsPossibleAsync(ActiveStream stream, CancellationToken ct) =>
        await PlanAsync(stream, await changes.LoadAsync(stream.Definition, ct), ct) is { IsPossible: true };

    /// <summary>Begins the generation that corrects a suspended stream, if that is still possible.</summary>
    public async Task BeginAsync(ActiveStream stream, CancellationToken ct)
    {
        var (old, now) = (stream.Definition, services.Time.GetUtcNow());
        var states = await changes.LoadAsync(old, ct);
        if (await PlanAsync(stream, states, ct) is not { IsPossible: true, Late: var late }) return;
        var hasRoom = states.Values.Max(state => state.Keys) < stream.Spec.State.MaxKeys / 20;
        var lateness = hasRoom ? Math.Max(old.Lateness, late.MaxLateness) : old.Lateness;
        if (stream.Spec.Rules.HasViewWatermark)
        {
            await generations.ReadSnapshotsAsync(stream with { Definition = old with { Lateness = lateness } }, ct);
            return;
        }

        var corrected = CorrectedOf(stream, states);
        var next = old with
        {
            Generation = old.Generation + 1,
            UpdatedAt = now,
            From = LatePolicy.ReplaysAll(stream.Compiled) ? corrected.From
                : await changes.OldestOpenAsync(stream, now, open => Math.Min(open, SinceOf(stream, late)), ct),
            Origin = null,
            IsReplay = true,
            StateLayout = old.ReplayLayout,
            Lateness = lateness,
        };
        next = await staleRows.RewindAsync(stream, next, ct);
        await generations.BeginAsync(stream, stream.ETag, next, retained: [], ct, corrected);
        await quarantine.ForgetReadAgainAsync(next, services.Log, ct);
    }

    private static TimeSpan PauseFor(long events) => TimeSpan.FromSeconds((double)events / EventsOfASecond);

    private static long SinceOf(ActiveStream stream, LateEvents late) => stream.Query.Window!.OldestOpen(late.Earliest);

    private static CorrectedGeneration CorrectedOf(ActiveStream stream, Dictionary<StreamPlace, PartitionState> states)
    {
        var old = stream.Definition;
        var hasWindows = stream.Query is { IsWindowed: true, IsTotal: false };
        var since = (hasWindows ? old.From.Since?.ToDictionary() : null) ?? [];
        foreach (var (place, state) in states.Where(one => one.Key.Stage == StreamStage.Input && hasWindows))
        {
            if (state.ReplayedSince is { } replayed) since[place.Partition] = replayed;
        }

        return old.Corrects ?? new CorrectedGeneration(old.Generation, (stream.Query.IsTotal ? old.Origin ?? old.From : old.From) with
        {
            Since = since,
        });
    }

    // As far as the late events decide it. Open windows begin no earlier, unless a replay is under way.
    private async Task<StreamStart> FindStartAsync(
        ActiveStream stream, Dictionary<StreamPlace, PartitionState> states, LateEvents late, CancellationToken ct)
    {
        if (LatePolicy.ReplaysAll(stream.Compiled)) return CorrectedOf(stream, states).From;
        var after = new Dictionary<int, long>();
        foreach (var (place, state) in states.Where(one => one.Key.Stage == StreamStage.Input))
            after[place.Partition] = await changes.LastBeforeAsync(stream, place.Partition, state, SinceOf(stream, late), ct);
        return stream.Definition.From with { After = after };
    }

    private async Task<Dictionary<StreamPlace, long>> FirstEventsAsync(
        StreamDefinition next, Dictionary<StreamPlace, PartitionState> states, CancellationToken ct)
    {
        var firsts = new Dictionary<StreamPlace, long>();
        foreach (var (place, state) in states.Where(one => one is { Key.Stage: StreamStage.Input, Value.LastSequence: >= 0 }))
        {
            var (source, partition) = HubPartition.Of(place.Partition);
            var range = await services.Log.RangeAsync(next.Hubs[source], partition, ct);
            var first = await ReplayStart.FirstAsync(next.From, next.Hubs[source], place.Partition, range, services.Log, ct);
            if (first <= state.LastSequence) firsts[place] = first;
        }

        return firsts;
    }

    private async Task<CorrectionObstacle?> FindObstacleAsync(
        ActiveStream stream, StreamDefinition next, Dictionary<StreamPlace, PartitionState> states, LateEvents late,
        Dictionary<StreamPlace, long> firsts, long events, CancellationToken ct)
    {
        var (old, replaysAll) = (stream.Definition, LatePolicy.ReplaysAll(stream.Compiled));
        var since = stream.Query is { IsWindowed: true, IsTotal: false } ? SinceOf(stream, late) : long.MinValue;
        if (old.LogStarts?.Values.Any(start => replaysAll || since < start.EventTime) == true || old.Truncations is not null
            || states.Values.Any(state => state.Counters.Lost > state.DiscardedLost)
            || await new ReplayGuard(changes, services.Log).CheckAsync(stream, next, retained: [], allowsLoss: true, ct) is not null)
            return CorrectionObstacle.EventsExpired;
        if (CorrectedOf(stream, states).From.Since!.Values.Any(first => since < first)) return CorrectionObstacle.QueryChanged;
        if (events > stream.Spec.State.MaxKeys && EstimateKeys(stream, states, late) > stream.Spec.State.MaxKeys)
            return CorrectionObstacle.StateIsBounded;
        if (await ReadsErasedAsync(old, firsts, ct)) return CorrectionObstacle.SubjectErased;
        try
        {
            await staleRows.RewindAsync(stream, next with { Generation = old.Generation + 1, IsReplay = true }, ct);
            return null;
        }
        catch (SpecException)
        {
            return CorrectionObstacle.ReferenceChanged;
        }
    }

    // A replay holds all that lies within the disorder of its events.
    private static double EstimateKeys(ActiveStream stream, Dictionary<StreamPlace, PartitionState> states, LateEvents late)
    {
        var disorder = Math.Max(late.MaxLateness, states.Values.Max(state => state.Disorder));
        var held = stream.AllowedLateness + Micros.Of(stream.Spec.Watermark.Delay)
            + Math.Max(stream.Query.Window?.Size ?? 0, stream.Query.History?.Tables.Max(table => table.Keep) ?? 0);
        return states.Values.Max(state => state.Keys) * (1 + ((double)disorder / Math.Max(held, Micros.Of(s_minPause))));
    }

    private async Task<bool> ReadsErasedAsync(StreamDefinition stream, Dictionary<StreamPlace, long> firsts, CancellationToken ct)
    {
        // The times of blobs are whole seconds.
        if (await services.States.LastErasureAsync(stream.Name, ct) + TimeSpan.FromSeconds(1) is not { } erasedAt) return false;
        foreach (var (place, first) in firsts)
        {
            var (source, partition) = HubPartition.Of(place.Partition);
            if (await services.Log.FirstSinceAsync(stream.Hubs[source], partition, erasedAt, ct) > first) return true;
        }

        return false;
    }

    private async Task<bool> HasCaughtUpAsync(ActiveStream stream, Dictionary<StreamPlace, PartitionState> states, CancellationToken ct)
    {
        var inputs = await stream.InputsAsync(services.Log, ct);
        foreach (var (place, state) in states.Where(one => one.Value.Reread?.Last > one.Value.LastSequence))
        {
            var (source, partition) = HubPartition.Of(place.Partition);
            var range = await services.Log.RangeAsync(stream.Definition.Hubs[source], partition, ct);
            if (!state.HasReadAll(range, stream.Definition.From, place.Partition)) return false;
        }

        return stream.Shuffles.All(place => states.GetValueOrDefault(place)?.Sources is { } senders && senders.Count >= inputs.Count
            && !senders.Values.Any(sender => sender.IsRereading));
    }
}
