namespace Pipeline.Streams;

/// <summary>
/// From when on a replay has all events. Of a query with windows that is an event time, after that of all events before the first one that it reads, and without
/// windows a time of the hub's clock. The two have nothing to do with each other.
/// </summary>
internal static class ReplayStart
{
    // The latest event time is among the last events, however much they are out of order.
    private const int Before = 1_000;

    /// <summary>That time in microseconds since 1970; null where the place has all events, or replays none.</summary>
    public static async Task<long?> SinceAsync(ActiveStream stream, StreamPlace place, IPartitionLog log, CancellationToken cancellationToken)
    {
        if (stream.Definition is not { IsReplay: true, From: var from } || stream.Query.IsTotal)
            return null;
        if (place.Stage == StreamStage.Input)
            return await OfPartitionAsync(stream, from, place.Partition, log, cancellationToken);
        // What the shuffle brings together is whole where it is in every partition.
        long? since = null;
        foreach (var partition in await stream.InputsAsync(log, cancellationToken))
        {
            if (await OfPartitionAsync(stream, from, partition, log, cancellationToken) is { } own)
                since = Math.Max(since ?? own, own);
        }
        return since;
    }

    /// <summary>That time for an input partition.</summary>
    public static async Task<long?> OfPartitionAsync(ActiveStream stream, StreamStart from, int number, IPartitionLog log, CancellationToken cancellationToken)
    {
        if (from.Since is { } known)
            return known.TryGetValue(number, out var since) ? since : null;
        var (source, partition) = HubPartition.Of(number);
        var hub = stream.Spec.Sources[source].Hub;
        var range = await log.RangeAsync(hub, partition, cancellationToken);
        var first = await FirstAsync(from, hub, number, range, log, cancellationToken);
        if (first == 0)
        {
            var start = stream.Definition.LogStarts?.GetValueOrDefault(source);
            return stream.Query.IsWindowed ? start?.EventTime : start?.Enqueued;
        }
        if (stream.Query.IsWindowed)
            return await WindowsSinceAsync(stream, source, partition, first, range, log, cancellationToken);
        if (KafkaTopic.Of(hub) is not null && await AfterEarlierAsync(hub, partition, first, range, log, cancellationToken) is { } after)
            return after;
        if (first <= range.Last)
        {
            await foreach (var events in log.ReadAsync(hub, partition, first, first, cancellationToken))
                return events[0].Enqueued;
        }
        return Micros.Of(from.Time ?? stream.Definition.UpdatedAt);
    }

    /// <summary>The first event that is read of a partition; one more than the last event where there is none yet.</summary>
    public static async Task<long> FirstAsync(StreamStart from, string hub, int number, LogRange range, IPartitionLog log, CancellationToken cancellationToken) =>
        from.After?.TryGetValue(number, out var last) == true ? Math.Max(last + 1, range.First)
        : from.Time is { } time ? await log.FirstSinceAsync(hub, HubPartition.Of(number).Partition, time, cancellationToken)
        : range.First;

    // Kafka's timestamps need not ascend, and the rows of earlier records with later timestamps must not be replaced.
    private static async Task<long?> AfterEarlierAsync(
        string hub, int partition, long first, LogRange range, IPartitionLog log, CancellationToken cancellationToken)
    {
        long? latest = null;
        var (from, to) = (Math.Max(range.First, first - Before), Math.Min(range.Last, first - 1));
        await foreach (var events in log.ReadAsync(hub, partition, from, to, cancellationToken))
            latest = Math.Max(latest ?? long.MinValue, events.Max(one => one.Enqueued));
        return latest + 1;
    }

    private static async Task<long?> WindowsSinceAsync(
        ActiveStream stream, int source, int partition, long first, LogRange range, IPartitionLog log, CancellationToken cancellationToken)
    {
        // Where the hub has removed the events before, the first one must do.
        var from = Math.Max(range.First, first - Before);
        var to = Math.Min(range.Last, Math.Max(from, first - 1));
        if (from > to)
            return null;
        var (spec, column) = (stream.Spec.Sources[source], stream.Query.TimeColumnOf(source));
        using var times = spec.TimeExpression is null ? null : new EventTimes(spec);
        var intake = new EventIntake(
            spec, column == EventBatch.EnqueuedTimeColumn
                ? null : column, new StreamStart(Earliest: true), null, isShuffled: false, partition, new PartitionState(), times);
        await foreach (var read in log.ReadAsync(spec.Hub, partition, from, to, cancellationToken))
        {
            var events = await stream.Compiled.DecodeAsync(spec, read, cancellationToken);
            times?.Read(events);
            foreach (var one in events)
                intake.Take(one);
        }
        // A session that begins sooner might have begun before.
        return intake.MaxEventTime + 1 + (stream.Query.Window is { Kind: StreamWindowKind.Session } session ? session.Size : 0);
    }
}
