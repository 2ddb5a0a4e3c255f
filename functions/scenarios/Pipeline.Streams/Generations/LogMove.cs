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
        var moved = new Dictionary<int, long>();
        foreach (var place in places.Where(place => place.Stage == StreamStage.Input))
        {
            var (source, partition) = HubPartition.Of(place.Partition);
            var (hub, (state, _)) = (stream.Hubs[source], await states.LoadAsync(place, cancellationToken));
            if (ViewHub.Is(hub) || partition >= await log.CountPartitionsAsync(hub, cancellationToken))
                continue;
            var range = await log.RangeAsync(hub, partition, cancellationToken);
            if (!await LogIdentity.IsReplacedAsync(log, hub, partition, range, state, cancellationToken))
                continue;
            moved[place.Partition] = await ReplayStart.FirstAsync(to, hub, place.Partition, range, log, cancellationToken) - 1;
        }
        return moved.Count == 0 ? null : await MoveAsync(stream, etag, places, moved, cancellationToken);
    }

    /// <summary>
    /// Moves a stream to the start of event hubs that were all created again, with that of its shuffle; null if it is there already.
    /// </summary>
    public async Task<ResumedStream?> FollowHubsAsync(StreamDefinition stream, string etag, CancellationToken cancellationToken)
    {
        var stored = new Dictionary<StreamPlace, PartitionState>();
        foreach (var place in await services.States.PlacesAsync(stream.Name, stream.Generation, cancellationToken))
            stored[place] = (await services.States.LoadAsync(place, cancellationToken)).State;
        var (moved, read) = (new Dictionary<int, long>(), new List<LastRead>());
        foreach (var (source, hub) in stream.Hubs.Index().Where(hub => KafkaTopic.Of(hub.Item) is null && !ViewHub.Is(hub.Item)))
        {
            var created = await services.Log.CreatedAtAsync(hub, cancellationToken);
            foreach (var partition in Enumerable.Range(0, await services.Log.CountPartitionsAsync(hub, cancellationToken)))
            {
                var number = HubPartition.Number(source, partition);
                var state = stored.GetValueOrDefault(new StreamPlace(stream.Name, stream.Generation, StreamStage.Input, number));
                // One that has read nothing may have been told to start behind events of the old hub.
                var last = Micros.ToTime(state?.LastEnqueued);
                var startsLater = stream.From.After?.GetValueOrDefault(number, -1) >= 0 && stream.UpdatedAt < created;
                if (last is null ? !startsLater : last >= created)
                    continue;
                moved[number] = -1;
                if (last is not null)
                    read.Add(new LastRead(hub, partition, state!.LastSequence, last.Value));
            }
        }

        var shuffleCreated = stream.ShufflePartitions == 0 ? null
            : await services.Log.CreatedAtAsync(services.Shuffle.Hub, cancellationToken);
        if (moved.Count == 0 && !(stream.UpdatedAt < shuffleCreated))
            return null;
        await MoveAsync(stream, etag, [.. stored.Keys], moved, cancellationToken);
        return new ResumedStream(stream.Name, read, InFlight(stored));
    }

    // The messages that their senders have sent, and their receivers have not taken.
    private static long InFlight(Dictionary<StreamPlace, PartitionState> stored) => (
        from receiver in stored.Where(one => one.Key.Stage == StreamStage.Shuffle)
        from sender in stored.Where(one => one.Key.Stage == StreamStage.Input)
        let taken = receiver.Value.Sources.GetValueOrDefault(sender.Key.Partition)?.Commit ?? 0
        select Math.Max(0, sender.Value.Commit - taken - sender.Value.Outbox.Count(
            entry => entry.Kind == OutboxKind.Shuffle && entry.Target == receiver.Key.Partition && entry.Commit > taken))).Sum();

    private async Task<StreamDefinition> MoveAsync(
        StreamDefinition stream, string etag, IReadOnlyList<StreamPlace> places, Dictionary<int, long> moved,
        CancellationToken cancellationToken)
    {
        var (states, starts) = (services.States, stream.LogStarts?.ToDictionary() ?? []);
        foreach (var place in places.Where(place => place.Stage == StreamStage.Input && moved.ContainsKey(place.Partition)))
        {
            var (source, (state, _)) = (HubPartition.Of(place.Partition).Source, await states.LoadAsync(place, cancellationToken));
            var known = starts.GetValueOrDefault(source, new LogStart(0, 0));
            starts[source] =
                new(Math.Max(known.Enqueued, state.LastEnqueued + 1 ?? 0), Math.Max(known.EventTime, state.MaxEventTime + 1 ?? 0));
        }

        // A partition that is not reached after a crash still has its alarm, and moves with the next rewind.
        stream = stream with
        {
            From = InNewLogs(stream.From),
            Origin = stream.Origin is { } origin ? InNewLogs(origin) : null,
            LogStarts = starts.Count > 0 ? starts : null,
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
        Reread = null,
        DiscardedTo = null,
        Alarms = [.. state.Alarms.Where(alarm => alarm.Kind != StreamAlarm.OtherHub)],
    };

    // The shuffle's hub may be new too. Its messages are known by their commits, so reading it from its start changes nothing.
    private static PartitionState Reset(PartitionState state) => state with
    {
        LastSequence = -1,
        Sources = state.Sources.ToDictionary(sender => sender.Key, sender => sender.Value with { Sequence = -1 }),
    };
}
