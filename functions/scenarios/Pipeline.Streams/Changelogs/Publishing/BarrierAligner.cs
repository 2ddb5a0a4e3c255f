namespace Pipeline.Streams;

/// <summary>
/// Holds the messages for a shuffle partition of a followed view until all senders have passed a barrier. All partitions of the shuffle
/// then checkpoint the same source positions. Where a view meets its own source, it holds them until both have read equally far. The
/// messages are only in memory, and are read from the hub again after a failure.
/// </summary>
internal sealed class BarrierAligner(PartitionSession session, WorkerServices services)
{
    private const long MaxHeldBytes = 32 << 20;

    private readonly CommitCycle? _cycle = CommitCycle.Of(session, services);
    private readonly List<ShuffleMessage> _held = [];

    // Since when a sender has had events beyond a position, without a further message.
    private readonly Dictionary<int, (long Position, long Since)> _silent = [];

    /// <summary>The place in the shuffle hub of the first message that is held; null for none.</summary>
    public long? FirstHeld => _held.Count > 0 ? _held[0].SequenceNumber : null;

    public void Hold(IEnumerable<ShuffleMessage> messages) =>
        _held.AddRange(messages.Select(message => message with { Rows = message.Rows.ToArray() }));

    /// <summary>Removes all messages, oldest first.</summary>
    public List<ShuffleMessage> TakeAll() => Take(_ => true);

    /// <summary>Removes the messages that should be committed now, oldest first.</summary>
    /// <param name="senders">What the partition has taken from each sender.</param>
    /// <param name="ct">Cancels the requests to the hub.</param>
    /// <returns>The messages, and whether they end at a barrier or at the end of the source.</returns>
    public async Task<(List<ShuffleMessage> Messages, bool AreAligned)> TakeAsync(
        IReadOnlyDictionary<int, SourceState> senders, CancellationToken ct)
    {
        // A sender that has crashed sends its last commit again.
        var known = new HashSet<(int, long)>();
        _held.RemoveAll(held => held.Commit <= senders.GetValueOrDefault(held.Source)?.Commit || !known.Add((held.Source, held.Commit)));
        // A message that only says that its sender is idle passes no barrier.
        if (Take(message => message is { Idle: true, Rows.IsEmpty: true, Reference: null }) is [_, ..] idle) return (idle, true);
        if (_held.Count == 0) return ([], false);
        var (now, oldest) = (services.Time.GetUtcNow(), _held.Min(held => held.Progress?.Enqueued ?? 0));
        var backlogEnd = Micros.Of(now - Barriers.MaxAge);
        if (_held.Sum(held => (long)held.Rows.Length) > MaxHeldBytes) return (TakeAll(), false);
        if (oldest < backlogEnd)
            return (Take(message => !(message.Progress?.Enqueued >= backlogEnd)) is [_, ..] old ? old : TakeAll(), false);
        if (TryCut(senders) is { } aligned) return (aligned, true);
        // One writer that is joined with no other has a prefix at any point. It still waits for the other messages that end a cycle.
        if (!session.Pace.NeedsBarriers && !_held.Exists(held => held.EndsCycle)) return (session.Totals.IsDue ? TakeAll() : [], true);

        var interval = IntervalOf();
        var busy = await BusySendersAsync(senders, interval, ct);
        var isOnlySender = session.Totals.IsDue && busy.TrueForAll(sender => _held.TrueForAll(held => held.Source == sender.Number));
        var passed = busy.Select(sender => sender.Through).Append(Micros.Of(now)).Min();
        var (required, last) =
            (Barriers.NextRequired(oldest, interval, now), Barriers.Last(passed, Barriers.Stretch(interval, oldest, now)));
        var end = isOnlySender || passed >= required ? required : last;
        return (Take(message => message.Progress!.Enqueued < end), true);
    }

    // Null unless several senders cover one source partition. The view among them then sets the pace.
    private List<ShuffleMessage>? TryCut(IReadOnlyDictionary<int, SourceState> senders)
    {
        if (!session.Stream.Compiled.ReadsViews) return null;
        var held = _held.ToLookup(message => message.Source);
        var numbers = senders.Keys.Union(held.Select(own => own.Key)).ToList();
        var stops = numbers.ConvertAll(List<IReadOnlyList<SourcePosition>> (number) =>
        [
            SenderProgress.PositionsOf(session.Stream, number, senders),
            .. held[number].Select(message => SenderProgress.PositionsOf(session.Stream, number, message.Progress)),
        ]);
        if (stops.SelectMany(own => own[^1]).CountBy(position => (position.Log, position.Partition)).All(same => same.Value == 1))
            return null;
        if (!session.Totals.IsDue || ConsistentCut.Find(stops) is not { } cut) return [];
        var due = numbers.SelectMany((number, i) => held[number].Take(cut[i])).Select(message => (message.Source, message.Commit))
            .ToHashSet();
        return Take(message => due.Contains((message.Source, message.Commit)));
    }

    private TimeSpan IntervalOf() => _held.Exists(held => held.EndsCycle) && _cycle?.Length > session.BarrierInterval
        ? _cycle.Length : session.BarrierInterval;

    // The senders that have events which no message has brought yet, and up to when their messages are complete.
    private async Task<List<(int Number, long Through)>> BusySendersAsync(
        IReadOnlyDictionary<int, SourceState> senders, TimeSpan interval, CancellationToken ct)
    {
        var busy = new List<(int, long)>();
        foreach (var number in senders.Keys.Union(_held.Select(held => held.Source)))
        {
            var last = _held.FindLast(held => held.Source == number)?.Progress ?? senders.GetValueOrDefault(number)?.Progress;
            if (last is null || await HasSentAllAsync(number, last, interval, ct))
            {
                _silent.Remove(number);
                continue;
            }

            if (!_silent.TryGetValue(number, out var silent) || silent.Position != last.Position)
                _silent[number] = silent = (last.Position, services.Time.GetTimestamp());
            // A sender that fails, or whose instance has died, holds the others back only for some time.
            if (services.Time.GetElapsedTime(silent.Since) < Barriers.Timeout + interval) busy.Add((number, last.Through));
        }

        return busy;
    }

    private async Task<bool> HasSentAllAsync(int sender, SenderProgress last, TimeSpan interval, CancellationToken ct)
    {
        var (source, partition) = HubPartition.Of(sender);
        var hub = session.Stream.Spec.Sources[source].Hub;
        if (ViewHub.Is(hub)) return true;
        try
        {
            if (await services.Log.RecentAsync(hub, partition, ct) is not { } recent)
                return (await services.Log.RangeAsync(hub, partition, ct)).Last <= last.Position;
            // A shared response may be seconds old, so the sender must have been silent too.
            return recent.Range.Last <= last.Position && Micros.Of(services.Time.GetUtcNow()) - last.Through > Micros.Of(2 * interval);
        }
        catch (EventHubException)
        {
            // The sender raises the alarm.
            return true;
        }
    }

    // A sender's messages stay in their order, even if its clock has gone back.
    private List<ShuffleMessage> Take(Func<ShuffleMessage, bool> isDue)
    {
        var waiting = new HashSet<int>();
        var parts = _held.ToLookup(held =>
            !waiting.Contains(held.Source) && (isDue(held) || !waiting.Add(held.Source)));
        _held.Clear();
        _held.AddRange(parts[false]);
        return [.. parts[true]];
    }
}
