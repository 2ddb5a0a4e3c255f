namespace Pipeline.Streams;

/// <summary>
/// Holds the messages for a shuffle partition of a followed view until all senders have passed a barrier. All partitions of the shuffle
/// then checkpoint the same source positions. Where a view meets its own source, it holds them until both have read equally far. The
/// messages are only in memory, and are read from the hub again after a failure.
/// </summary>
internal sealed class BarrierAligner(PartitionSession session, WorkerServices services)
{
    private const long MaxHeldBytes = 32 << 20;

    // A sender that is slower than this, as in a backlog or during a failover, holds back the others no longer.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_backlogAge = TimeSpan.FromMinutes(1);

    private readonly CommitCycle? _cycle = CommitCycle.Of(session, services);
    private readonly List<(ShuffleMessage Message, long At)> _held = [];

    /// <summary>The place in the shuffle hub of the first message that is held; null for none.</summary>
    public long? FirstHeld => _held.Count > 0 ? _held[0].Message.SequenceNumber : null;

    public void Hold(IEnumerable<ShuffleMessage> messages) =>
        _held.AddRange(messages.Select(message => (message with { Rows = message.Rows.ToArray() }, services.Time.GetTimestamp())));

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
        _held.RemoveAll(held => held.Message.Commit <= senders.GetValueOrDefault(held.Message.Source)?.Commit
            || !known.Add((held.Message.Source, held.Message.Commit)));
        if (_held.Count == 0) return ([], false);
        var (now, oldest) = (services.Time.GetUtcNow(), _held.Min(held => held.Message.Progress?.Enqueued ?? 0));
        var interval = IntervalOf(oldest, now);
        // Only an idle message is not followed by another message of its sender, which would show that it was lost.
        if (_held.Exists(held => held.Message.Idle) || Micros.Of(now) - oldest > Micros.Of(s_backlogAge)
            || _held.Sum(held => (long)held.Message.Rows.Length) > MaxHeldBytes)
            return (TakeAll(), false);

        if (TryCut(senders) is { } aligned) return (aligned, true);
        // One writer that is joined with no other has a prefix at any point. It still waits for the other messages that end a cycle.
        if (!session.Pace.NeedsBarriers && !_held.Exists(held => held.Message.EndsCycle))
            return (session.Totals.IsDue ? TakeAll() : [], true);
        var busy = await BusySendersAsync(senders, interval, ct);
        if (session.Totals.IsDue && busy.TrueForAll(sender => _held.TrueForAll(held => held.Message.Source == sender.Number)))
            return (TakeAll(), true);
        var barrier = Barriers.Last(busy.Select(sender => sender.Through).Append(Micros.Of(now)).Min(), interval);
        if (oldest < barrier) return (Take(message => message.Progress!.Enqueued < barrier), true);
        var paced = Barriers.AtLeast(session.Totals.Interval);
        return services.Time.GetElapsedTime(_held[0].At) >= s_timeout + paced ? (TakeAll(), false) : ([], false);
    }

    // Null unless several senders cover one source partition. The view among them then sets the pace.
    private List<ShuffleMessage>? TryCut(IReadOnlyDictionary<int, SourceState> senders)
    {
        if (!session.Stream.Compiled.ReadsViews) return null;
        var held = _held.ToLookup(one => one.Message.Source, one => one.Message);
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

    private TimeSpan IntervalOf(long oldest, DateTimeOffset now)
    {
        var ofSenders = _cycle is not null && _held.Exists(held => held.Message.EndsCycle) ? _cycle.Length : session.BarrierInterval;
        return Barriers.Stretch(ofSenders > session.BarrierInterval ? ofSenders : session.BarrierInterval, oldest, now);
    }

    // The senders that have events which no message has brought yet, and up to when their messages are complete.
    private async Task<List<(int Number, long Through)>> BusySendersAsync(
        IReadOnlyDictionary<int, SourceState> senders, TimeSpan interval, CancellationToken ct)
    {
        var busy = new List<(int, long)>();
        foreach (var number in senders.Keys.Union(_held.Select(held => held.Message.Source)))
        {
            var last = _held.FindLast(held => held.Message.Source == number).Message?.Progress
                ?? senders.GetValueOrDefault(number)?.Progress;
            if (last is not null && !await HasSentAllAsync(number, last, interval, ct)) busy.Add((number, last.Through));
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
            !waiting.Contains(held.Message.Source) && (isDue(held.Message) || !waiting.Add(held.Message.Source)));
        _held.Clear();
        _held.AddRange(parts[false]);
        return [.. parts[true].Select(held => held.Message)];
    }
}
