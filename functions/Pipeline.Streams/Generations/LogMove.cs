namespace Pipeline.Streams;

/// <summary>Where the log that a source reads now began: everything earlier came from one that no longer exists.</summary>
/// <param name="Enqueued">On the hub's clock, in microseconds since 1970.</param>
/// <param name="EventTime">In event time.</param>
internal sealed record LogStart(long Enqueued, long EventTime);

/// <summary>
/// Moves a suspended stream to logs that were deleted and created again. Only its positions change: nothing can compute again what came
/// from the old logs, so its state and its output stay.
/// </summary>
internal sealed class LogMove(StreamGenerations generations, WorkerServices services)
{
    /// <summary>Moves the partitions whose logs were replaced to a position in the new ones; null if there are none.</summary>
    public async Task<StreamDefinition?> TryMoveAsync(
        StreamDefinition stream, string etag, StreamStart to, CancellationToken cancellationToken)
    {
        var (log, states) = (services.Log, services.States);
        var places = await states.PlacesAsync(stream.Name, stream.Generation, cancellationToken);
        var (moved, starts) = (new Dictionary<int, long>(), stream.LogStarts?.ToDictionary() ?? []);
        foreach (var place in places.Where(place => place.Stage == StreamStage.Input))
        {
            var (source, partition) = HubPartition.Of(place.Partition);
            var (hub, (state, _)) = (stream.Hubs[source], await states.LoadAsync(place, cancellationToken));
            if (partition >= await log.CountPartitionsAsync(hub, cancellationToken))
                continue;
            var range = await log.RangeAsync(hub, partition, cancellationToken);
            if (!await LogIdentity.IsReplacedAsync(log, hub, partition, range, state, cancellationToken))
                continue;
            moved[place.Partition] = await ReplayStart.FirstAsync(to, hub, place.Partition, range, log, cancellationToken) - 1;
            var known = starts.GetValueOrDefault(source, new LogStart(0, 0));
            starts[source] =
                new(Math.Max(known.Enqueued, state.LastEnqueued + 1 ?? 0), Math.Max(known.EventTime, state.MaxEventTime + 1 ?? 0));
        }
        if (moved.Count == 0)
            return null;

        // A partition that is not reached after a crash still has its alarm, and moves with the next rewind.
        stream = stream with
        {
            From = InNewLogs(stream.From),
            Origin = stream.Origin is { } origin ? InNewLogs(origin) : null,
            LogStarts = starts,
            Truncations = null,
            KeyedSinks = stream.KeyedSinks?.ToDictionary(sink => sink.Key, sink => sink.Value.Without(moved.ContainsKey)),
            CatchUpTo = stream.CatchUpTo?.Where(end => !moved.ContainsKey(end.Key)).ToDictionary(),
            UpdatedAt = services.Time.GetUtcNow(),
        };
        await generations.WriteAsync(stream, etag, cancellationToken);
        foreach (var place in places.Where(place => place.Stage == StreamStage.Shuffle || moved.ContainsKey(place.Partition)))
        {
            var (state, version) = await states.LoadAsync(place, cancellationToken);
            await states.SaveAsync(place, place.Stage == StreamStage.Input ? Moved(state, moved[place.Partition]) : Reset(state), version,
                cancellationToken);
        }
        return stream;

        StreamStart InNewLogs(StreamStart start) =>
            start with { After = moved.Concat(start.After ?? moved).DistinctBy(position => position.Key).ToDictionary() };
    }

    private static PartitionState Moved(PartitionState state, long after) => state with
    {
        LastSequence = after,
        LastEnqueued = null,
        LastRecord = null,
        Marks = [],
        Alarms = [.. state.Alarms.Where(alarm => alarm.Kind != StreamAlarm.OtherHub)],
    };

    // The shuffle's hub may be new too. Its messages are known by their commits, so reading it from its start changes nothing.
    private static PartitionState Reset(PartitionState state) => state with
    {
        LastSequence = -1,
        Sources = state.Sources.ToDictionary(sender => sender.Key, sender => sender.Value with { Sequence = -1 }),
    };
}
