namespace Pipeline.Streams;

/// <summary>Rejects updates and rewinds that would compute a state again from a log which no longer has all of its events.</summary>
internal sealed class ReplayGuard(StreamChanges changes, IPartitionLog log)
{
    /// <summary>Checks the start of a new generation.</summary>
    /// <param name="old">The stream as it runs.</param>
    /// <param name="next">The definition of the new generation.</param>
    /// <param name="retained">The sources whose stored rows it takes over.</param>
    /// <param name="allowsLoss">Whether the spec accepts a loss.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <returns>A sentence that says what is lost; null if nothing is.</returns>
    /// <exception cref="SpecException">Events would be lost, and the spec does not allow it.</exception>
    public async Task<string?> CheckAsync(
        ActiveStream old, StreamDefinition next, IReadOnlyList<int> retained, bool allowsLoss, CancellationToken ct)
    {
        var states = await changes.LoadAsync(old.Definition, ct);
        var losses = new List<string>();
        foreach (var (source, hub) in old.Definition.Hubs.Index().Take(next.Hubs.Count))
        {
            if (retained.Contains(source) || ViewHub.Is(hub) || !StreamChanges.SameHub(hub, next.Hubs[source]))
                continue;
            var expired = 0L;
            foreach (var partition in Enumerable.Range(0, await log.CountPartitionsAsync(hub, ct)))
            {
                var number = HubPartition.Number(source, partition);
                var state = states.GetValueOrDefault(old.Place(StreamStage.Input, number)) ?? new PartitionState();
                expired += await CountExpiredAsync(old, next.From, number, state, ct);
            }

            if (expired > 0)
                losses.Add($"up to {expired:N0} {(expired == 1 ? "event" : "events")} that the retention of '{hub}' has deleted");
            if (old.Query.IsTotal && HasEarlierHub(old.Definition, source))
                losses.Add($"the events of the hub that '{hub}' has replaced");
        }

        if (losses.Count == 0)
            return null;
        var lost = string.Join(", and ", losses);
        return allowsLoss ? $"The result loses {lost}." : throw new SpecException("/allowDataLoss",
            $"The stream would have to read its log again, and its result would lose {lost}. Leave this stream as it is, and create "
            + "another one beside it; or accept the loss with \"allowDataLoss\": true in the spec.");
    }

    private static bool HasEarlierHub(StreamDefinition stream, int source) =>
        stream.LogStarts?.ContainsKey(source) == true || stream is { FirstGeneration: > 0, CatchUpTo: not null };

    private static long LastSkipped(StreamStart start, int number) => start.After?.GetValueOrDefault(number, -1) ?? -1;

    private async Task<long> CountExpiredAsync(ActiveStream old, StreamStart from, int number, PartitionState state, CancellationToken ct)
    {
        var stream = old.Definition;
        var (source, partition) = HubPartition.Of(number);
        var hub = stream.Hubs[source];
        var range = await log.RangeAsync(hub, partition, ct);
        // A start within the log skips the events before it on purpose.
        if (range.First <= 0 || await ReplayStart.FirstAsync(from, hub, number, range, log, ct) > range.First)
            return 0;

        // The log may have been trimmed before the stream began. Only a state that was not handed over knows its first event.
        var origin = LastSkipped(stream.Origin ?? stream.From, number);
        var isInherited = stream.CatchUpTo is not null
            && (origin != LastSkipped(stream.From, number) || TotalsUpdate.Rewindable(old).Contains(source));
        var marks = old.Query is { IsWindowed: true, IsTotal: false } && LastSkipped(from, number) < origin
            ? await changes.MarksAsync(old, number, state, ct) : state.Marks;
        var first = !isInherited && marks is [var mark, ..] ? mark.First : origin + 1;
        first = Math.Max(first, LastSkipped(from, number) + 1);
        if (stream.Truncations?.TryGetValue(number, out var truncate) == true)
            first = Math.Max(first, truncate.Sequence + 1);
        var last = Math.Max(state.LastSequence, stream.CatchUpTo?.GetValueOrDefault(number, -1) ?? -1);
        return Math.Max(0, Math.Min(range.First, last + 1) - first);
    }
}
