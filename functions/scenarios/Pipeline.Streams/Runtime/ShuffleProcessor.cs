using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>Processes a partition of the shuffle: merges the partial rows of a stream's groups and closes their windows.</summary>
/// <param name="session">The partition's state.</param>
/// <param name="services">What all workers share.</param>
/// <param name="worker">Runs its commands.</param>
internal sealed partial class ShuffleProcessor(PartitionSession session, WorkerServices services, PartitionWorker worker)
    : IPartitionProcessor
{
    // Who is silent for longer, in event time, may be gone for good.
    private static readonly TimeSpan Kept = TimeSpan.FromHours(1);

    // Nothing is settled.
    private const long Never = long.MinValue / 2;

    // A backlog of messages is committed in pieces, so that windows close and buffered events expire on the way.
    private const long MaxUncommittedBytes = 32 << 20;

    private readonly Dictionary<int, SourceState> _sources = new(session.State.Sources);
    private readonly List<EventReceiver> _receivers = session.Stream.Compiled.GathersEvents ? [.. session.Stream.Spec.Sources.Select((_, i) => new EventReceiver(session.Stream, i))] : [];
    private readonly List<int> _views =
        [.. session.Stream.Definition.Hubs.Index().Where(hub => ViewHub.Is(hub.Item)).Select(hub => HubPartition.Number(hub.Index, 0))];

    private readonly List<PoisonEvent> _poison = [];
    private readonly HeldMessages _held = new(services.Time);
    private readonly BarrierAligner _aligner = new(session, services);
    private readonly long _firstCommit = session.State.Commit;
    private IReadOnlyList<int>? _senders;
    private bool _hasReadBack;
    private long _uncommittedBytes;
    private StreamCounters _counters = session.State.Counters;
    private LateEvents? _late = session.State.Late;
    private DateTimeOffset? _wokeAt = session.State.WokeAt;

    /// <summary>Takes messages in their order in the hub. Those of known commits are skipped; missing ones before them are read from the hub's
    /// log first.</summary>
    public async Task ProcessAsync(IReadOnlyList<ShuffleMessage> messages, bool isBehind, CancellationToken cancellationToken)
    {
        await session.RefreshPaceAsync(hasEvents: true, cancellationToken);
        if (session.Pace.IsFollowed && !isBehind)
        {
            await ReadBackAsync(messages, cancellationToken);
            _aligner.Hold([.. _held.Take(), .. messages]);
            await FlushAsync(cancellationToken);
            return;
        }

        // A session that has not committed may be unloaded.
        if (!isBehind && session.State.Commit > _firstCommit && _aligner.FirstHeld is null && _held.TryHold(messages, _sources))
            return;
        await CommitMessagesAsync([.. _aligner.TakeAll(), .. _held.Take(), .. messages], isBehind, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        while (await _aligner.TakeAsync(_sources, cancellationToken) is ([_, ..] messages, var areAligned))
        {
            // The barriers pace the totals.
            if (areAligned)
                session.Totals.Hurry();
            await CommitMessagesAsync(messages, isBehind: false, cancellationToken);
        }

        if (_aligner.FirstHeld is not null)
            worker.FlushLater();
    }

    // The last owner may have held messages, which are not delivered again. No checkpoint may pass those messages.
    private async Task ReadBackAsync(IReadOnlyList<ShuffleMessage> delivered, CancellationToken ct)
    {
        if (_hasReadBack || delivered.Count == 0) return;
        _hasReadBack = true;
        var (first, last) = (session.State.LastSequence + 1, delivered[0].SequenceNumber - 1);
        if (first > last) return;
        await CountSendersAsync(ct);
        await CatchUpAsync(first, last, ct);
    }

    private async Task CommitMessagesAsync(List<ShuffleMessage> messages, bool isBehind, CancellationToken cancellationToken)
    {
        if (messages.Count == 0)
            return;
        if (messages.Exists(message => message.EndsCycle))
            session.EndCycle();
        await CountSendersAsync(cancellationToken);
        if (LastBeforeGap(messages, isBehind) is { } known)
            await CatchUpAsync(known + 1, messages[^1].SequenceNumber, cancellationToken);
        await TakeAsync(messages, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task TickAsync(bool isFirst, bool isBehind, CancellationToken cancellationToken)
    {
        if (_held.AreDue)
            await ProcessAsync([], isBehind, cancellationToken);
        await FlushAsync(cancellationToken);
        await CountSendersAsync(cancellationToken);
        session.Alignment.Note(isWaiting: _views.Count > 0 && (!AreSendersAligned || _aligner.FirstHeld is not null));
        // A stream that was failing when this host started may have missed messages that were delivered. Those of expected senders may be on their way.
        // The last owner of a followed view may have held messages.
        if (isBehind || (isFirst && (session.State.Alarms.Count > 0 || session.Pace.IsFollowed)) || HasWaitedEnough)
            await CatchUpAsync(session.State.LastSequence + 1, long.MaxValue, cancellationToken);
        // A host that has just started reads what waits in the hubs first.
        if (!isFirst && HasWaitedEnough)
        {
            _wokeAt = null;
            await GoOnAsync(session.State.LastSequence, session.State.LastArrival, cancellationToken);
        }
        await session.FollowReferencesAsync(cancellationToken);
        if (session.Totals.IsOwing && TotalsTime() is { } now && await session.CloseWindowsAsync(now, now, Settled(now), cancellationToken))
            await CommitSourcesAsync(session.State.LastSequence, session.State.LastArrival, cancellationToken);
        if (HasHeardAll && _sources.Values.All(s => s.Idle) && session.IdleClock.IsDue) await FollowClockAsync(cancellationToken);
        if (session.Changelog?.LacksProgress == true && HasResult && _sources.Count > 0)
            await CommitSourcesAsync(session.State.LastSequence, session.State.LastArrival, cancellationToken);

        // Where all senders are idle, windows come early, as if event time went on with the clock.
        if (!HasHeardAll || _sources.Values.Any(s => !s.Idle) || Latest() is not { } latest || !session.Stream.Query.IsWindowed)
            return;
        var byClock = session.Task.AheadOf(latest, latest + Micros.Of(services.Time.GetUtcNow() - session.State.LastArrival));
        if (await session.CloseWindowsAsync(byClock, latest, Settled(latest), cancellationToken))
            await CommitSourcesAsync(session.State.LastSequence, session.State.LastArrival, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        await CountSendersAsync(cancellationToken);
        await CatchUpToCutAsync(cancellationToken);
        session.Totals.Hurry();
        await TickAsync(isFirst: false, isBehind: false, cancellationToken);
        if (session.CorrectionsDueAt is { } due && Latest() is { } latest
            && await session.CloseWindowsAsync(due, latest, Watermark() is { } slowest ? Settled(slowest) : Never, cancellationToken))
            await CommitSourcesAsync(session.State.LastSequence, session.State.LastArrival, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await CountSendersAsync(cancellationToken);
        await CatchUpToCutAsync(cancellationToken);
        await session.FollowReferencesAsync(cancellationToken);
        session.Totals.Hurry();
        if (session.Stream.Query is { HasWaitingRows: true, IsWindowed: true })
            session.Task.Finish(cancellationToken);
        if (session.Stream.Query is { HasHistory: true, IsWindowed: false })
        {
            await session.AddLastRowsAsync(e => e with { EventTime = Latest() ?? 0, Enqueued = Micros.Of(session.State.LastArrival) }, cancellationToken);
            await CommitSourcesAsync(session.State.LastSequence, session.State.LastArrival, cancellationToken);
        }
        else if (TotalsTime() is { } latest && (session.Stream.Query.IsTotal ? 0 : session.Task.CompletionOfAll()) is { } last
            && await session.CloseWindowsAsync(last, latest, Settled(latest), cancellationToken))
            await CommitSourcesAsync(session.State.LastSequence, session.State.LastArrival, cancellationToken);
    }

    // Takes all messages and then, while a view and its source are at different positions, those that bring the two together.
    private async Task CatchUpToCutAsync(CancellationToken ct)
    {
        await CatchUpAsync(session.State.LastSequence + 1, long.MaxValue, ct);
        var wait = new AlignmentWait(session.Stream, services.Followers);
        while (!AreSendersAligned)
        {
            await wait.NextAsync(ct);
            var first = session.State.LastSequence + 1;
            await foreach (var messages in ShuffleMessage.ReadAsync(session.Place, first, long.MaxValue, services, ct))
                _aligner.Hold(messages);
            await FlushAsync(ct);
        }
    }

    private List<SourcePosition> Positions =>
        [.. _senders!.Union(_sources.Keys).Order().SelectMany(sender => SenderProgress.PositionsOf(session.Stream, sender, _sources))
            .Distinct()];

    private bool AreSendersAligned =>
        _views.Count == 0 || Positions.CountBy(position => (position.Log, position.Partition)).All(same => same.Value == 1);

    // A sender that was idle may be down, or have events on their way.
    private async Task FollowClockAsync(CancellationToken ct)
    {
        var inputs = new List<PartitionState>();
        foreach (var (number, sender) in _sources)
        {
            var (source, partition) = HubPartition.Of(number);
            var range = await services.Log.RangeAsync(session.Stream.Definition.Hubs[source], partition, ct);
            var (input, _) = await services.States.LoadAsync(session.Stream.Place(StreamStage.Input, number), ct);
            if (!input.HasReadAll(range, session.Stream.Definition.From, number) || input.Commit != sender.Commit) return;
            inputs.Add(input);
        }

        if (session.IdleClock.Advance(EventClock.Latest(inputs.Select(input => EventClock.Of(input, session.Spec)))) is not { } watermark)
            return;
        var arrival = session.State.LastArrival;
        await session.AddRowsAsync(watermark, e => e with { EventTime = watermark, Enqueued = Micros.Of(arrival) }, ct);
        await CommitSourcesAsync(session.State.LastSequence, arrival, ct);
    }

    // Partitions can be added to a source, and windows must wait for them too.
    private async Task CountSendersAsync(CancellationToken cancellationToken)
    {
        try
        {
            _senders = await session.Stream.InputsAsync(services.Log, cancellationToken);
        }
        catch (EventHubException e) when (_senders is not null)
        {
            services.Logger.LogDebug(e, "Stream '{Stream}': could not count its partitions again", session.Stream.Name);
        }
    }

    private bool HasHeardAll => _sources.Count >= _senders?.Count;

    // Whether the next commit is the first in which all senders have read what the last generation had read.
    private bool HasJustCaughtUp => HasCaughtUp(_sources) && !HasCaughtUp(session.State.Sources);

    private bool HasCaughtUp(IReadOnlyDictionary<int, SourceState> senders) =>
        senders.Count >= _senders?.Count && senders.Values.All(one => !one.IsRereading && (one.Idle || one.Watermark is not null));

    // Running totals may wait for senders before their first output, unless there is nothing to emit.
    private bool HasResult => !session.Stream.Query.IsTotal || TotalsTime() is not null
        || (session.Stream.Definition.CatchUpTo is null && _views.Count == 0 && Latest() is null);

    private async Task TakeAsync(List<ShuffleMessage> messages, CancellationToken cancellationToken)
    {
        for (var taken = 0; taken < messages.Count;)
            taken += await CommitSomeAsync(messages.Skip(taken), cancellationToken);
    }

    /// <summary>Takes the first messages, commits, and returns how many they were.</summary>
    private async Task<int> CommitSomeAsync(IEnumerable<ShuffleMessage> waiting, CancellationToken cancellationToken)
    {
        session.EnsureRoom();
        await session.RefreshReferencesAsync(cancellationToken);
        var (messages, isDirty) = (new List<ShuffleMessage>(), false);
        _uncommittedBytes = 0;
        foreach (var message in waiting.TakeWhile(_ => _uncommittedBytes < MaxUncommittedBytes))
        {
            messages.Add(message);
            // A sender that crashed sends the same commit again under another sequence number.
            var known = _sources.GetValueOrDefault(message.Source);
            if (message.Commit <= (known?.Commit ?? 0))
                continue;
            isDirty = true;
            if (message.Commit > (known?.Commit ?? 0) + 1)
                CountLost(message, known);
            if (!message.Idle && IsSilent())
                _wokeAt = services.Time.GetUtcNow();
            _counters = _counters with { Events = _counters.Events + 1 };
            if (message.Rows.Length > 0 || message.Reference is not null)
                await ApplyAsync(message, cancellationToken);
            _sources[message.Source] = new SourceState(message.Commit, message.Watermark, message.Idle, message.SequenceNumber)
            {
                Progress = message.Progress,
                IsRereading = message.IsRereading,
            };
        }
        if (isDirty)
        {
            await session.AddDeadLettersAsync(_poison, isLate: false, cancellationToken);
            _poison.Clear();
            // That a sender is idle says that nothing has come.
            await GoOnAsync(messages[^1].SequenceNumber, messages.Any(m => !m.Idle) ? services.Time.GetUtcNow() : session.State.LastArrival, cancellationToken);
        }
        foreach (var path in messages.Select(m => m.Reference).OfType<string>())
            await services.Store.DeleteAsync(StateStore.Container, path, cancellationToken);
        return messages.Count;
    }

    /// <summary>Gives out what the senders' watermarks allow, and commits.</summary>
    private async Task GoOnAsync(long sequence, DateTimeOffset arrival, CancellationToken cancellationToken)
    {
        if (AreSendersAligned)
            session.Alignment.Note(isWaiting: false);
        // Totals wait for nobody.
        var watermark = session.Stream.Query.IsTotal ? TotalsTime() : Watermark();
        if (!session.Stream.Query.IsWindowed)
            await session.AddRowsAsync(watermark is { } reached ? session.WithEmittedBefore(Settled(reached), HasJustCaughtUp) : null,
                e => e with { EventTime = Latest() ?? 0, Enqueued = Micros.Of(arrival) }, cancellationToken);
        else if (session.OldestToClose() is { } oldest && (watermark is null || oldest > watermark))
            await session.CloseWindowsAsync(oldest, Latest() ?? oldest, oldest, cancellationToken);
        else if (watermark is { } closing)
            await session.CloseWindowsAsync(
                session.WithEmittedBefore(closing, HasJustCaughtUp), Latest() ?? closing, Settled(closing), cancellationToken);
        await CommitSourcesAsync(sequence, arrival, cancellationToken);
    }

    private Task CommitSourcesAsync(long sequence, DateTimeOffset arrival, CancellationToken cancellationToken) =>
        session.CommitAsync(session.State with
        {
            LastSequence = Math.Max(Math.Min(sequence, _aligner.FirstHeld - 1 ?? sequence), session.State.LastSequence),
            MaxEventTime = Latest() ?? session.State.MaxEventTime,
            Watermark = Watermark() ?? session.State.Watermark,
            Sources = new Dictionary<int, SourceState>(_sources),
            Counters = _counters,
            Late = _late,
            LastArrival = arrival,
            WokeAt = _wokeAt,
            Progress = session.Changelog is not null && HasResult ? ProgressAt(arrival) : null,
        }, cancellationToken);

    private WriterProgress ProgressAt(DateTimeOffset arrival)
    {
        var (watermark, delay) = (Watermark(), session.Spec.Watermark.Delay);
        var clocks = _sources.Values.Where(sender => sender is { Watermark: > Never, Progress: not null })
            .Select(sender => new EventClock(sender.Watermark!.Value + Micros.Of(delay), sender.Progress!.Enqueued, delay, arrival));
        var time = new TimeProgress(watermark, HasHeardAll && _sources.Values.All(s => s.Idle), session.Spec.Watermark.Idle)
        {
            Slowest = watermark is { } reached ? SlowestBehind(reached) : null,
            ExpectsEvents = ExpectsIdle && _sources.Values.Any(s => !s.Idle),
            PassesLateEvents = true,
            Clock = EventClock.Latest(clocks),
        };
        return new WriterProgress(Positions, _sources.Values.Max(sender => sender.Progress?.Enqueued) ?? 0, time);
    }

    /// <summary>Reads this stream's messages from the hub's log.</summary>
    private async Task CatchUpAsync(long first, long last, CancellationToken cancellationToken)
    {
        Nesting.EnsureStack();
        await foreach (var messages in ShuffleMessage.ReadAsync(session.Place, first, last, services, cancellationToken))
        {
            // A message that was held and then lost can lie before the checkpoint's position.
            if (LastBeforeGap(messages, isBehind: false) is { } known && known + 1 < first)
                await CatchUpAsync(known + 1, messages[^1].SequenceNumber, cancellationToken);
            await TakeAsync(messages, cancellationToken);
        }
    }

    /// <summary>The last message that was taken before one that is missing; null where none is.</summary>
    private long? LastBeforeGap(List<ShuffleMessage> messages, bool isBehind)
    {
        // Messages that were delivered in vain are read again even if their senders have sent nothing since: they hold back the watermark.
        var last = isBehind ? session.State.LastSequence : default(long?);
        var next = new Dictionary<int, long>();
        foreach (var message in messages)
        {
            var source = _sources.GetValueOrDefault(message.Source);
            var known = next.GetValueOrDefault(message.Source, source?.Commit ?? 0);
            if (message.Commit > known + 1)
                last = Math.Min(last ?? long.MaxValue, source?.Sequence ?? -1);
            next[message.Source] = Math.Max(known, message.Commit);
        }
        return last;
    }

    // The least of those that are not idle. A sender that has not been heard yet may still send any time.
    private long? Watermark()
    {
        var active = _sources.Values.Where(s => !s.Idle).ToList();
        return !HasHeardAll || active.Exists(s => s.Watermark is null) ? null : active.Count > 0 ? active.Min(s => s.Watermark) : Latest();
    }

    // Totals are emitted ahead of the slowest sender, but the events of their joins must still wait for it.
    private long Settled(long watermark)
    {
        if ((session.Stream.Query.IsTotal ? Watermark() : watermark) is not { } slowest)
            return Never;
        // Events that wait to be joined do so for senders that are expected, too: their rows are never corrected.
        if (session.Stream.Query.HasWaitingRows)
            return ExpectsIdle && HasRoomForEvents ? Never : slowest;
        return SettledAt(slowest);
    }

    // A sender that is idle goes on where it stood: until then, windows that closed without it are kept to be corrected. So are all while
    // it is expected.
    private long SettledAt(long watermark) =>
        !HasRoomForEvents ? watermark
        : ExpectsIdle ? Never
        : Math.Min(SlowestBehind(watermark), OfSlowestHub());

    private long SlowestBehind(long watermark) =>
        Math.Min(watermark, _sources.Values.Where(s => s.Watermark > watermark - Micros.Of(Kept)).Min(s => s.Watermark) ?? watermark);

    // A joined hub may get its events much later, as where one file is sent after the other.
    private long OfSlowestHub() => _sources.GroupBy(s => HubPartition.Of(s.Key).Source).Min(hub => hub.Max(s => s.Value.Watermark) ?? Never);

    // Remembered events are removed only when they have doubled, and must not fill the state meanwhile.
    private bool HasRoomForEvents => session.Task.Remembered <= session.Stream.Spec.State.MaxKeys / 4;

    // Events that are sent at once reach their partitions one after the other, and the first may be days ahead by then. So silence counts
    // against a sender only while others have events.
    private bool ExpectsIdle => _wokeAt is not null && _sources.Values.Any(s => s.Idle);

    // Also after a time in which no host ran. Events that come about as seldom as that must not prolong the wait for ever.
    private bool IsSilent() =>
        _sources.Values.All(s => s.Idle) || (_wokeAt is null && services.Time.GetUtcNow() - session.State.LastArrival >= session.Stream.Spec.Watermark.Idle);

    private bool HasWaitedEnough => services.Time.GetUtcNow() - _wokeAt >= session.Stream.Spec.Watermark.Idle;

    private long? TotalsTime()
    {
        // The first message from a view is its snapshot. Without that, an outer join would emit rows that have a match.
        if (_views.Exists(view => !_sources.ContainsKey(view)) || !AreSendersAligned) return null;
        if (session.Stream.Definition.CatchUpTo is null) return Latest() ?? TimeWithoutEvents;

        // After a handover, the first output waits until every sender has caught up: sinks must not lose rows that are about to return.
        var hasCaughtUp = HasHeardAll && _sources.Values.All(s => s.Idle || s.Watermark is not null);
        return session.State.Results.Count > 0 || hasCaughtUp ? Latest() ?? 0 : null;
    }

    // A total without GROUP BY has a row once all senders have said that they have no events.
    private long? TimeWithoutEvents =>
        session.Stream.Query is { IsTotal: true, State.EmptyStateSql: not null }
        && HasHeardAll && _sources.Values.All(s => s.Idle) ? 0 : null;

    private long? Latest() => _sources.Values.Where(s => s.Watermark > Never).Max(s => s.Watermark);

    private void CountLost(ShuffleMessage message, SourceState? known)
    {
        var lost = message.Commit - (known?.Commit ?? 0) - 1;
        _counters = _counters with { Lost = _counters.Lost + lost };
        services.Logger.LogError(
            "Stream '{Stream}': {Lost} messages from input partition {Source} to shuffle partition {Partition} are missing",
            session.Stream.Name, lost, message.Source, session.Place.Partition);
    }
}
