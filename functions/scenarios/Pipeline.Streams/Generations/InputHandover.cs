namespace Pipeline.Streams;

/// <summary>
/// Tells the input partitions of a new generation what the last one knew of their logs: how far they were read, how far their events are
/// out of order, where the events of a time are, which were discarded, and which late events the results still lack.
/// </summary>
internal sealed class InputHandover(StreamChanges changes, Quarantine quarantine, WorkerServices services)
{
    /// <summary>Stores the first states of a generation that is about to begin.</summary>
    /// <returns>Its definition, with what it must emit again.</returns>
    public async Task<StreamDefinition> SeedAsync(ActiveStream old, ActiveStream next, CancellationToken ct)
    {
        var states = await changes.LoadAsync(old.Definition, ct);
        var (isCorrection, isSameSpec) = (next.Definition.Corrects is not null, next.Definition.SpecVersion == old.Definition.SpecVersion);
        var hasLateness = old.Compiled.HasLateness || next.Compiled.HasLateness;
        var letters = isSameSpec || !hasLateness ? [] : await quarantine.FilesAsync(old.Name, ct);
        foreach (var (place, state) in states.Where(one => one.Key.Stage == StreamStage.Input && ReadsSameLog(old, next, one.Key)))
        {
            // Another spec may fail on other events.
            var (last, discardedTo) = (Math.Max(state.LastSequence, state.Reread?.Last ?? -1), isSameSpec ? state.DiscardedTo : null);
            if (discardedTo is null && (last < 0 || !hasLateness)) continue;
            // The new spec may read a dead letter, and the shuffle may yet have found an event late.
            var counted = letters.Where(file => file.Partition == place.Partition && file.Unreadable > 0)
                .Select(file => file.FirstSequence - 1).Append(state.Reread?.Counted ?? last)
                .Append(last - (2 * CommitMark.EventsInShuffle(old.Definition, place, states))).Min();
            var marks = await MarksAsync(old, next, place.Partition, state, ct);
            await UpdateAsync(next.Place(StreamStage.Input, place.Partition), first => first with
            {
                Reread = hasLateness ? new Reread(last, counted, isCorrection) : null,
                Disorder = state.Disorder,
                Marks = marks,
                Counters = isCorrection ? state.Counters : first.Counters,
                DiscardedTo = discardedTo,
                DiscardedLost = isCorrection ? state.DiscardedLost : 0,
            }, ct);
        }

        if (LateEvents.Of(states.Values) is { } late && !await IncludesAsync(old, next, late, ct))
            await UpdateAsync(next.Place(StreamStage.Input, 0), first => first with { Late = late with { AreInherited = true } }, ct);
        return next.Definition with { Emitted = EmittedBy(old, next, states) };
    }

    /// <summary>Deletes the stored copies of late events, if the generation that has begun includes them.</summary>
    public async Task ForgetIncludedAsync(StreamDefinition begun, CancellationToken ct)
    {
        var (first, _) = await services.States.LoadAsync(new StreamPlace(begun.Name, begun.Generation, StreamStage.Input, 0), ct);
        if (first.Late is not { AreInherited: true })
            await quarantine.DeleteAsync(begun.Name, file => file.IsLate && file.Generation < begun.Generation, ct);
    }

    private static bool ReadsSameLog(ActiveStream old, ActiveStream next, StreamPlace place) =>
        HubPartition.Of(place.Partition).Source is var source && source < Math.Min(old.Definition.Hubs.Count, next.Definition.Hubs.Count)
        && !ViewHub.Is(old.Definition.Hubs[source]) && StreamChanges.SameHub(old.Definition.Hubs[source], next.Definition.Hubs[source]);

    // A replay removes the rows that were emitted early too, and they must not wait for the end of their windows.
    private static EmittedResults? EmittedBy(ActiveStream old, ActiveStream next, Dictionary<StreamPlace, PartitionState> states)
    {
        var (before, after) = (old.Query.Window, next.Query.Window);
        var isSameQuery = next.Definition.SpecVersion == old.Definition.SpecVersion;
        if (!next.Definition.IsReplay || old.Query.IsTotal || next.Query.IsTotal
            || (!isSameQuery && next.Compiled.AppendOnlySinks.Count > 0)
            || (before is null || after is null ? next.Definition.Corrects is null : !isSameQuery && !HasSameTimes(old, next)))
            return null;
        var emitted = states.Where(one => one.Key.Stage == old.LastStage).Select(one => one.Value.Position.Watermark)
            .Append(old.EmittedBefore ?? long.MinValue).Max();
        if (emitted <= Micros.Earliest) return null;
        return new(next.Definition.Generation, after is null || after.IsLike(before!) ? emitted : after.LastCompleteAt(emitted - 1));
    }

    private static bool HasSameTimes(ActiveStream old, ActiveStream next) =>
        old.Query.TimeColumn == next.Query.TimeColumn && StreamChanges.Same("eventTime", old.Definition.Spec, next.Definition.Spec);

    // The marks of the events that the generation does not read again.
    private async Task<IReadOnlyList<LogMark>> MarksAsync(
        ActiveStream old, ActiveStream next, int partition, PartitionState state, CancellationToken ct) =>
        next is { Definition.IsReplay: true, Query: { IsWindowed: true, IsTotal: false } } && HasSameTimes(old, next)
        && next.Definition.From.After?.TryGetValue(partition, out var after) == true
            ? [.. (await changes.MarksAsync(old, partition, state, ct)).Where(mark => mark.First <= after)] : [];

    // Whether the new generation computes the results of late events again, or is to start without them.
    private async Task<bool> IncludesAsync(ActiveStream old, ActiveStream next, LateEvents late, CancellationToken ct)
    {
        var stream = next.Definition;
        if (stream.Corrects is not null || next.Query.IsTotal || next.Spec.Late.Drops
            || !StreamChanges.Same("from", old.Definition.Spec, stream.Spec))
            return true;
        if (!stream.IsReplay || (next.DeliveredRows is not null && next.Compiled.AppendOnlySinks.Count > 0)) return false;
        foreach (var partition in next.Compiled.ReadsViews ? [] : await next.InputsAsync(services.Log, ct))
        {
            if (await ReplayStart.OfPartitionAsync(next, stream.From, partition, services.Log, ct) is { } since
                && !(since <= next.Query.Window?.OldestOpen(late.Earliest)))
                return false;
        }

        return true;
    }

    private async Task UpdateAsync(StreamPlace place, Func<PartitionState, PartitionState> change, CancellationToken ct)
    {
        var (state, etag) = await services.States.LoadAsync(place, ct);
        await services.States.SaveAsync(place, change(state), etag, ct);
    }
}
