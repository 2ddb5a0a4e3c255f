using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// Processes a partition of a stream's hub: decodes events, applies the query, and closes windows or sends partial rows to the shuffle. Whatever
/// the state lacks, because a host died, or the stream was paused or has just begun, is read from the hub's log.
/// </summary>
/// <param name="session">The partition's state.</param>
/// <param name="services">What all workers share.</param>
/// <param name="worker">Runs its commands.</param>
internal sealed partial class InputProcessor(PartitionSession session, WorkerServices services, PartitionWorker worker)
    : IPartitionProcessor
{
    // More at a time costs memory, and all of it again should the commit fail.
    private const int MaxEventsAtOnce = 131_072;
    private const long MaxBytesAtOnce = 64L << 20;

    // A delivery or a tick serves other streams too, so it leaves longer backlogs to the background.
    private const int MaxEventsInCall = 50_000;

    private static readonly TimeSpan IdentityLifetime = TimeSpan.FromSeconds(10);

    private readonly ActiveStream _stream = session.Stream;
    private readonly EventIntake _intake = new(
        session.Spec, session.Stream.Query.TimeColumnOf(session.Source) is var time && time == EventBatch.EnqueuedTimeColumn ? null : time,
        session.Stream.Definition.From, session.Stream.Query.Window, session.Stream.Compiled.IsShuffled, session.Place.Partition, session.State, session.Times,
        session.Stream.Query.Reach(session.Source))
    {
        // Rows that were joined with a version of a table cannot be taken back.
        StopsAtTruncate = !session.Stream.Query.HasHistory,
        Truncated = session.Stream.Definition.Truncations?.GetValueOrDefault(session.Place.Partition),
        NeedsTime = session.Stream.Compiled.NeedsTime(session.Spec),
        AllowedLateness = session.AllowedLateness,
        Since = session.Since,
        MaxLateLetters = LatePolicy.MaxLettersOf(session.Stream.Compiled),
    };

    private readonly EventPseudonyms? _pseudonyms = EventPseudonyms.Of(session.Spec);

    private readonly CommitPace _pace = new(session, services.Time, services.Batches.Value);

    private readonly CommitCycle? _cycle = CommitCycle.Of(session, services);
    private long _bytes;
    private string? _resent = session.State.Resent;
    private bool _hasUncommittedStep;
    private long? _identifiedAt;
    private RecordFingerprint? _lastRecord = session.State.LastRecord;
    private DateTimeOffset _arrivedAt = session.State.LastArrival;

    private InputMode Mode => field ??= InputMode.Of(session, _intake, session.Source);

    private bool IsFull => _intake.Batch.Count >= MaxEventsAtOnce || _bytes >= MaxBytesAtOnce;

    private bool IsWaiting =>
        !WaitsForCycle && (_intake.Batch.Count > 0 || (CommitsEachStep && _intake.IsDirty));

    private bool CommitsEachStep => Mode.EmitsAtOnce || _pace.IsBacklog || CommitsAtBarriers;

    private bool CommitsAtBarriers => session.Pace.IsFollowed && !_pace.IsBacklog;

    private bool IsStepDue => CommitsAtBarriers ? _pace.HasPassedBarrier : _pace.IsStepDue;

    // Readers of the view wait for the watermark of a partition that has not said that it is idle.
    private bool MustPublishIdleness => session.Changelog is not null && session.Pace.IsFollowed && !session.State.Idle
        && (_intake.LastEnqueued is null || services.Time.GetUtcNow() - session.State.LastArrival >= _stream.Spec.Watermark.Idle);

    // Only events that the engine has not seen can wait: a tick may save the engine's rows.
    private bool WaitsForCycle => !_hasUncommittedStep && !_pace.IsBacklog && _cycle?.Buffers(_intake.Uncommitted) == true;

    /// <summary>Takes events as the hub's trigger delivers them, in order. Known ones are skipped; missing ones before them are read from the
    /// log first.</summary>
    public async Task DeliverAsync(IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken)
    {
        // The events of a new hub look like known ones, but are younger.
        var isSuspect = events is [var first, ..] && first.SequenceNumber <= _intake.LastSequence && first.Enqueued > _intake.LastEnqueued;
        if (_intake.LastSequence >= 0 && (isSuspect || !await IsIdentifiedAsync(cancellationToken)))
            await RangeAsync(comparesRecord: false, cancellationToken);
        await ProcessAsync(events, cancellationToken);
    }

    private async Task ProcessAsync(IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken)
    {
        if (events.Count == 0 || !await CatchUpAsync(events[0], cancellationToken))
            return;
        await TakeAsync(events, _pace.IsBehind(events), cancellationToken);
        if (!_intake.IsDirty)
            return;
        var endsWindow = Mode.EndsWindow(services.Time.GetUtcNow(), _pace.IsStretched);
        if (session.State.Commit == 0 || (!_pace.IsBacklog && ((IsStepDue && !WaitsForCycle) || endsWindow)))
            await StepAsync(mustCommit: CommitsAtBarriers || (endsWindow && Mode.EmitsAtOnce), cancellationToken);
        if (IsWaiting)
            worker.FlushLater();
    }

    /// <summary>Reads all that the log has beyond the state.</summary>
    public Task CatchUpAsync(CancellationToken cancellationToken) => CatchUpAsync(long.MaxValue, cancellationToken);

    /// <inheritdoc/>
    public Task FlushAsync(CancellationToken cancellationToken)
    {
        if (IsWaiting && (CommitsAtBarriers ? !IsStepDue : _pace.ExpectsMore(_intake.Uncommitted)))
        {
            worker.FlushLater();
            return Task.CompletedTask;
        }
        return IsWaiting ? StepAsync(mustCommit: CommitsEachStep, cancellationToken) : Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task TickAsync(bool isFirst, bool isBehind, CancellationToken cancellationToken)
    {
        await session.FollowReferencesAsync(cancellationToken);
        var wasOwing = session.Totals.IsOwing;
        var endsCycle = _cycle?.HasEnded == true;
        // On demand, a commit between two barriers is one more billed write.
        var waitsForLatency = CommitsAtBarriers && !IsStepDue
            && (_stream.Spec.Latency is not null || session.Pace.StopsOnlyAtBarriers || services.Gate.IsOnDemand);
        if (_intake.IsDirty && ((WaitsForCycle && !endsCycle) || waitsForLatency) && !wasOwing && !isBehind)
            return;
        // The commit after the last events is empty. It has the shuffle commit what it holds.
        var followsUp = endsCycle && session.ExpectsNextCycle;
        if (_intake.IsDirty && WaitsForCycle && endsCycle)
            EndCycle();
        if (_intake.IsDirty || wasOwing || followsUp)
            await StepAsync(mustCommit: true, cancellationToken);
        var still = services.Time.GetUtcNow() - session.State.LastArrival;
        if (still < _stream.Spec.Watermark.Idle && !isFirst && !isBehind && !MustPublishIdleness && !LacksProgress)
            return;
        // Otherwise that step would have used up the turn in which keys expire, at every tick.
        if (wasOwing && !session.Totals.IsOwing && _stream.Spec.State.Ttl is not null)
            session.Totals.Hurry();
        // Events that wait in the log come before any passing of time.
        var hasNoEvents = (!isFirst && !isBehind && await IsAtEndAsync(cancellationToken))
            || await CatchUpAsync(MaxEventsInCall, cancellationToken) == CatchUp.Nothing;
        if (hasNoEvents)
            await IdleAsync(still, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        await CommitAllAsync(cancellationToken);
        if (await Mode.CorrectAsync(cancellationToken))
            await CommitIntakeAsync(session.State.Idle, cancellationToken);
        await IdleAsync(services.Time.GetUtcNow() - session.State.LastArrival, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await CommitAllAsync(cancellationToken);
        if (await Mode.FinishAsync(cancellationToken) || (session.Changelog is not null && session.Pace.IsFollowed && !session.State.Idle))
            await CommitIntakeAsync(idle: true, cancellationToken);
    }

    private bool LacksProgress => session.Changelog?.LacksProgress == true;

    private async Task IdleAsync(TimeSpan silence, CancellationToken cancellationToken)
    {
        if (await Mode.IdleAsync(silence, cancellationToken) || MustPublishIdleness)
            await CommitIntakeAsync(idle: true, cancellationToken);
        else if (LacksProgress)
            await CommitIntakeAsync(session.State.Idle, cancellationToken);
    }

    private void EndCycle()
    {
        session.EndCycle();
        if (session.Pace.IsFollowed) Mode.Through = Barriers.Last(Micros.Of(services.Time.GetUtcNow()), _cycle!.Length);
    }

    private TimeSpan BarrierInterval => WaitsForCycle ? _cycle!.Length : _pace.BarrierInterval;

    // The next barrier at which to commit: the first required one after an event, or else the last one that a delivery passes.
    private long NextBarrier(long enqueued, long lastOfDelivery)
    {
        // The views of a round all stop at its end.
        if (!session.Pace.IsFollowed || _round is not null) return long.MaxValue;
        var now = services.Time.GetUtcNow();
        var required = session.Pace.NeedsBarriers ? Barriers.NextRequired(enqueued, BarrierInterval, now) : long.MaxValue;
        var last = Barriers.Last(lastOfDelivery, Barriers.Stretch(BarrierInterval, enqueued, now));
        return CommitsAtBarriers && last > enqueued ? Math.Min(required, last) : required;
    }

    private async Task CommitBeforeAsync(long nextEvent, CancellationToken cancellationToken)
    {
        if (!_intake.IsDirty) return;
        Mode.Through = nextEvent;
        if (WaitsForCycle) session.EndCycle();
        await StepAsync(mustCommit: true, cancellationToken);
        session.EnsureRoom();
    }

    private async Task CommitAllAsync(CancellationToken cancellationToken)
    {
        await CatchUpAsync(cancellationToken);
        await session.FollowReferencesAsync(cancellationToken);
        session.Totals.Hurry();
        if (_intake.IsDirty || session.Totals.IsOwing)
            await StepAsync(mustCommit: true, cancellationToken);
    }

    private async Task TakeAsync(IReadOnlyList<StreamEvent> events, bool isBacklog, CancellationToken cancellationToken)
    {
        session.EnsureRoom();
        await session.RefreshReferencesAsync(cancellationToken);
        if (events is [.., var last] && KafkaTopic.Of(session.Spec.Hub) is not null)
            _lastRecord = RecordFingerprint.Of(last);
        events = await _stream.Compiled.DecodeAsync(session.Spec, events, cancellationToken);
        if (_pseudonyms is not null)
            events = _pseudonyms.Replace(events, await services.Keys.GetAsync(cancellationToken));
        session.Times?.Read(events);
        _arrivedAt = services.Time.GetUtcNow();
        _pace.Took(isBacklog);
        _cycle?.Arrived();
        await session.RefreshPaceAsync(hasEvents: true, cancellationToken);
        var barrier = events.Count == 0 ? 0
            : NextBarrier(_intake is { IsDirty: true, LastEnqueued: { } taken } ? taken : events[0].Enqueued, events[^1].Enqueued);
        for (var i = 0; i < events.Count; i++)
        {
            var one = events[i];
            if (one.Enqueued >= barrier)
            {
                await CommitBeforeAsync(one.Enqueued, cancellationToken);
                barrier = NextBarrier(one.Enqueued, events[^1].Enqueued);
            }
            _intake.Take(one);
            _bytes += one.Body.Length;
            if (!IsFull)
                continue;
            await StepAsync(mustCommit: false, cancellationToken);
            session.EnsureRoom();
        }
    }

    /// <summary>Applies the query to the events that were taken, and commits where there is a reason.</summary>
    private async Task StepAsync(bool mustCommit, CancellationToken cancellationToken)
    {
        await Mode.ApplyAsync(cancellationToken);
        _pace.Stepped();
        _hasUncommittedStep = true;
        _bytes = 0;
        if (!mustCommit && CanDefer())
        {
            _intake.ClearBatch();
            return;
        }
        if (session.OldestToClose() is { } oldest)
            _intake.CloseTo(oldest);
        // The barriers pace the totals of a followed view.
        if (mustCommit && (CommitsAtBarriers || Mode.Through > _intake.LastEnqueued))
            session.Totals.Hurry();
        await Mode.EmitAsync(cancellationToken);
        await AddLateAsync(cancellationToken);
        await session.AddDeadLettersAsync(_intake.Poison, isLate: false, cancellationToken);
        await session.AddDeadLettersAsync(_intake.LateLetters, isLate: true, cancellationToken);
        if (!mustCommit && !session.HasOutput && !IsCommitDue())
        {
            _intake.ClearBatch();
            return;
        }
        await Mode.PrepareCommitAsync(cancellationToken);
        await CommitIntakeAsync(idle: false, cancellationToken);
    }

    private bool CanDefer() => _pace.IsBacklog && Mode.MergesSteps && _intake.Poison.Count == 0 && !IsCommitDue();

    private bool IsCommitDue() => _pace.IsCommitDue(_intake.Uncommitted, Mode.EmitsAtOnce) || Mode.BufferedBytes >= MaxBytesAtOnce / 2;

    private Task CommitIntakeAsync(bool idle, CancellationToken cancellationToken)
    {
        _intake.EmptyColumns.Update(_intake.Batch);
        var position = Mode.Position() with
        {
            Resent = _resent,
            LastRecord = _lastRecord,
            EmptyColumns = _intake.EmptyColumns.Names,
            LastArrival = idle ? session.State.LastArrival : _arrivedAt,
            Idle = idle,
        };
        if (session.Changelog is not null)
            position = position with { Progress = ProgressOf(position) };
        _intake.Clear();
        _pace.Committed();
        _cycle?.Committed();
        _hasUncommittedStep = false;
        return session.CommitAsync(position, cancellationToken);
    }

    private WriterProgress ProgressOf(PartitionState next)
    {
        var time = new TimeProgress(next.Watermark, next.Idle, _stream.Spec.Watermark.Idle)
        {
            PassesLateEvents = true,
            Clock = EventClock.Of(next, session.Spec),
        };
        return new WriterProgress([SourcePosition.Of(_stream, session.Place.Partition, Mode.Read.Position)], Mode.Read.Enqueued, time);
    }

    private async Task AddLateAsync(CancellationToken cancellationToken)
    {
        if (_intake.Late.Count == 0)
            return;
        // A query of its own writes them as they were read.
        var source = new StreamSource(_stream.Spec.Hub, EventDecoder.SchemaOf(_stream.Spec), _stream.Spec.EventTime);
        var query = await StreamQuery.CompileAsync($"SELECT *, {EventBatch.EnqueuedTimeColumn}, {EventBatch.SequenceNumberColumn} FROM {StreamSource.Table}", source, [], cancellationToken);
        using var task = await StreamTask.OpenAsync(query, new StreamTaskOptions { Folder = session.Folder.Path }, cancellationToken);
        await task.ApplyAsync(_intake.Late, cancellationToken);
        var file = session.NewFile("parquet");
        var rows = await task.WriteRowsAsync(file, cancellationToken);
        await session.AddAsync(OutboxKind.Late, file, rows, Mode.OfEvents, cancellationToken);
    }

    /// <summary>Reads what the log has between the state and an event.</summary>
    /// <returns>False if that is left to the background, which reads the event too.</returns>
    private async Task<bool> CatchUpAsync(StreamEvent next, CancellationToken cancellationToken)
    {
        if (next.SequenceNumber <= _intake.LastSequence + 1)
            return true;
        if (IsNew() && _stream.Definition.From.Time is { } time && Micros.ToTime(next.Enqueued) < time)
            return true; // The stream begins after this event.
        var range = await RangeAsync(comparesRecord: false, cancellationToken);
        return await CatchUpAsync(range, next.SequenceNumber - 1, MaxEventsInCall, cancellationToken) != CatchUp.Deferred;
    }

    /// <summary>Reads what the log has beyond the state.</summary>
    private async Task<CatchUp> CatchUpAsync(long maxEvents, CancellationToken cancellationToken)
    {
        var range = await RangeAsync(comparesRecord: false, cancellationToken);
        var outcome = range.Last > _intake.LastSequence
            ? await CatchUpAsync(range, range.Last, maxEvents, cancellationToken) : CatchUp.Nothing;
        if (outcome == CatchUp.Nothing)
            Mode.LogEnd = range.Last;
        return outcome;
    }

    private async Task<CatchUp> CatchUpAsync(LogRange range, long last, long maxEvents, CancellationToken cancellationToken)
    {
        var (hub, partition) = (session.Spec.Hub, session.Partition);
        var first = IsNew() ? await ReplayStart.FirstAsync(_stream.Definition.From, hub, session.Place.Partition, range, services.Log, cancellationToken) : _intake.LastSequence + 1;
        if (first < range.First)
        {
            var lost = Math.Min(range.First - 1, last) - first + 1;
            _intake.Skip(first + lost - 1, lost);
            first += lost;
            services.Logger.LogError("Stream '{Stream}': the hub deleted {Lost} events of partition {Partition} before they were read", _stream.Name, lost, partition);
        }
        if (first > last)
            return CatchUp.Nothing;
        if (last - first >= maxEvents)
        {
            session.EnsureRoom();
            worker.CatchUpLater();
            return CatchUp.Deferred;
        }
        var withProperties = session.Spec.Properties.Count > 0;
        await foreach (var events in _round?.ScanAsync(hub, partition, first, last, withProperties, cancellationToken)
            ?? services.Log.ScanAsync(hub, partition, first, last, withProperties, cancellationToken))
        {
            worker.ThrowIfInterrupted();
            var isLast = events.Count > 0 && events[^1].SequenceNumber >= last;
            await TakeAsync(events, isBacklog: !isLast, cancellationToken);
            // The next batch overwrites these events.
            if (_intake.IsDirty)
                await StepAsync(mustCommit: isLast, cancellationToken);
        }
        if (PassGap(last))
            await StepAsync(mustCommit: true, cancellationToken);
        return CatchUp.Done;
    }

    /// <summary>How far the log goes, if it is the one that was read.</summary>
    /// <param name="comparesRecord">Whether a topic is read to make sure, even if there is nothing new in it.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <exception cref="LogReplacedException">It is not.</exception>
    private async Task<LogRange> RangeAsync(bool comparesRecord, CancellationToken cancellationToken)
    {
        var (hub, range) = (session.Spec.Hub, await services.Log.RangeAsync(session.Spec.Hub, session.Partition, cancellationToken));
        var read = new PartitionState
        {
            LastSequence = _intake.LastSequence,
            LastEnqueued = _intake.LastEnqueued,
            LastRecord = comparesRecord || session.HubAlarm is not null || range.Last > _intake.LastSequence ? _lastRecord : null,
        };
        if (!await LogIdentity.IsReplacedAsync(services.Log, hub, session.Partition, range, read, cancellationToken))
        {
            (session.HubAlarm, _identifiedAt) = (null, services.Time.GetTimestamp());
            return range;
        }

        _identifiedAt = null;
        session.HubAlarm ??= new StreamAlarm(StreamAlarm.OtherHub,
            $"Partition {session.Partition} of hub '{hub}' is not the one that was read up to event {_intake.LastSequence}: the hub was "
            + "deleted and recreated. Rewind the stream to the earliest event to read the new hub; it keeps its state and its results.",
            services.Time.GetUtcNow());
        if (_intake.IsDirty)
            await StepAsync(mustCommit: true, cancellationToken);
        await session.TidyAsync(cancellationToken);
        throw new LogReplacedException(session.HubAlarm.Message);
    }

    // Whether the log was lately seen to be the one that was read, by this partition or by another reader.
    private async Task<bool> IsIdentifiedAsync(CancellationToken cancellationToken) => _identifiedAt is { } at
        && (services.Time.GetElapsedTime(at) < IdentityLifetime || await RecentRangeAsync(cancellationToken) is not null);

    private async Task<bool> IsAtEndAsync(CancellationToken cancellationToken) =>
        await RecentRangeAsync(cancellationToken) is { } range && range.Last == _intake.LastSequence;

    // Null unless it is certainly of the log that was read.
    private async Task<LogRange?> RecentRangeAsync(CancellationToken cancellationToken)
    {
        var log = session.HubAlarm is null ? await services.Log.RecentAsync(session.Spec.Hub, session.Partition, cancellationToken) : null;
        return log is not null && Micros.Of(log.CreatedAt) <= (_intake.LastEnqueued ?? long.MaxValue) ? log.Range : null;
    }

    // It may have committed that no event has come.
    private bool IsNew() => _intake is { LastSequence: < 0, BeginsAfter: null };

    private enum CatchUp
    {
        Nothing,
        Done,
        Deferred,
    }
}
