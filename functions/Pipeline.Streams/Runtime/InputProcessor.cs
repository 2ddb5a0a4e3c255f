using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// Processes a partition of a stream's hub: decodes events, applies the query, and closes windows or sends partial rows to the shuffle. Whatever
/// the state lacks, because a host died, or the stream was paused or has just begun, is read from the hub's log.
/// </summary>
/// <param name="session">The partition's state.</param>
/// <param name="services">What all workers share.</param>
/// <param name="flushLater">Has <see cref="FlushAsync"/> called after <see cref="CommitPace.MinStepInterval"/>.</param>
/// <param name="throwIfInterrupted">Called between the batches that are read from the log.</param>
/// <param name="catchUpLater">Has <see cref="CatchUpAsync(CancellationToken)"/> called in the background.</param>
internal sealed partial class InputProcessor(
    PartitionSession session, WorkerServices services, Action flushLater, Action throwIfInterrupted, Action catchUpLater)
    : IPartitionProcessor
{
    // More at a time costs memory, and all of it again should the commit fail.
    private const int MaxEventsAtOnce = 131_072;
    private const long MaxBytesAtOnce = 64L << 20;

    // A delivery or a tick serves other streams too, so it leaves longer backlogs to the background.
    private const int MaxEventsInCall = 50_000;

    private readonly ActiveStream _stream = session.Stream;
    private readonly EventIntake _intake = new(
        session.Spec, session.Stream.Query.TimeColumnOf(session.Source) is var time && time == EventBatch.EnqueuedTimeColumn ? null : time,
        session.Stream.Definition.From, session.Stream.Query.Window, session.Stream.Compiled.IsShuffled, session.Place.Partition, session.State, session.Times,
        session.Stream.Query.Reach(session.Source));

    private readonly EventSender? _sender = session.Stream.Compiled.GathersEvents ? new EventSender(session.Stream, session.Source) : null;

    private readonly EventPseudonyms? _pseudonyms = EventPseudonyms.Of(session.Spec);

    private readonly CommitPace _pace = new(session, services.Time, services.Batches.Value);

    private long _bytes;
    private DateTimeOffset _arrivedAt = session.State.LastArrival;

    // Rows of events, and partial rows for the shuffle, are wanted at once; windows when they end.
    private bool GivesAtOnce => !_stream.Query.IsWindowed || _stream.Compiled.IsShuffled;

    private bool IsFull => _intake.Batch.Count >= MaxEventsAtOnce || _bytes >= MaxBytesAtOnce;

    private bool IsWaiting => _intake.Batch.Count > 0 || ((GivesAtOnce || _pace.IsBacklog) && _intake.IsDirty);

    /// <summary>Takes events as the hub's trigger delivers them, in order. Known ones are skipped; missing ones before them are read from the
    /// log first.</summary>
    public async Task ProcessAsync(IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken)
    {
        if (events.Count == 0 || !await CatchUpAsync(events[0], cancellationToken))
            return;
        await TakeAsync(events, _pace.IsBehind(events), cancellationToken);
        if (!_intake.IsDirty)
            return;
        var endsWindow = EndsWindow();
        if (session.State.Commit == 0 || (!_pace.IsBacklog && (_pace.IsStepDue || endsWindow)))
            await StepAsync(mustCommit: endsWindow && _stream.Compiled.IsShuffled, cancellationToken);
        if (IsWaiting)
            flushLater();
    }

    /// <summary>Reads all that the log has beyond the state.</summary>
    public Task CatchUpAsync(CancellationToken cancellationToken) => CatchUpAsync(long.MaxValue, cancellationToken);

    /// <summary>Processes the events that still wait for the query, unless more are expected.</summary>
    public Task FlushAsync(CancellationToken cancellationToken)
    {
        if (IsWaiting && _pace.ExpectsMore(_intake.Uncommitted))
        {
            flushLater();
            return Task.CompletedTask;
        }
        return IsWaiting ? StepAsync(mustCommit: GivesAtOnce || _pace.IsBacklog, cancellationToken) : Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task TickAsync(bool isFirst, bool isBehind, CancellationToken cancellationToken)
    {
        if (_intake.IsDirty || session.Totals.IsOwing)
            await StepAsync(mustCommit: true, cancellationToken);
        var still = services.Time.GetUtcNow() - session.State.LastArrival;
        if (still < _stream.Spec.Watermark.Idle && !isFirst && !isBehind)
            return;
        // Events that wait in the log come before any passing of time.
        var caughtUp = await CatchUpAsync(MaxEventsInCall, cancellationToken) != CatchUp.Nothing;
        // A partition that has had no event yet holds back no windows: they are kept to be corrected by it.
        var isIdle = still >= _stream.Spec.Watermark.Idle;
        if (caughtUp || (!isIdle && (_intake.LastEnqueued is not null || !_stream.Compiled.IsShuffled)))
            return;
        if (_stream.Compiled.IsShuffled && !session.State.Idle)
        {
            await AddShuffleAsync(idle: true, cancellationToken);
            await CommitIntakeAsync(idle: true, cancellationToken);
        }
        else if (!_stream.Compiled.IsShuffled && _stream.Query.IsWindowed && _intake.MaxEventTime is { } latest)
        {
            // Windows come early, as if event time went on with the clock. Without output there is nothing to commit.
            if (await session.CloseWindowsAsync(_intake.Watermark!.Value + Micros.Of(still), latest, _intake.Watermark.Value, cancellationToken))
                await CommitIntakeAsync(idle: true, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await CatchUpAsync(cancellationToken);
        session.Totals.Hurry();
        if (_intake.IsDirty || session.Totals.IsOwing)
            await StepAsync(mustCommit: true, cancellationToken);
        if (_stream.Compiled.IsShuffled && !session.State.Idle)
            await AddShuffleAsync(idle: true, cancellationToken);
        else if (_stream.Query is { HasHistory: true, IsWindowed: false } && !_stream.Compiled.IsShuffled)
            await session.AddLastRowsAsync(OfEvents, cancellationToken);
        else if (_stream.Compiled.IsShuffled || _intake.Watermark is not { } watermark || session.Task.CompletionOfAll() is not { } last
            || !await session.CloseWindowsAsync(last, _intake.MaxEventTime ?? watermark, watermark, cancellationToken))
            return;
        await CommitIntakeAsync(idle: true, cancellationToken);
    }

    private async Task TakeAsync(IReadOnlyList<StreamEvent> events, bool isBacklog, CancellationToken cancellationToken)
    {
        session.EnsureRoom();
        await session.RefreshReferencesAsync(cancellationToken);
        events = await _stream.Compiled.DecodeAsync(session.Spec, events, cancellationToken);
        if (_pseudonyms is not null)
            events = _pseudonyms.Replace(events, await services.Keys.GetAsync(cancellationToken));
        session.Times?.Read(events);
        _arrivedAt = services.Time.GetUtcNow();
        _pace.Took(isBacklog);
        for (var i = 0; i < events.Count; i++)
        {
            var one = events[i];
            _intake.Take(one);
            _bytes += one.Body.Length;
            if (!IsFull)
                continue;
            await StepAsync(mustCommit: false, cancellationToken);
            session.EnsureRoom();
        }
    }

    // Sessions and sliding windows may end at any time: they wait for the next step. So do windows of the past where a step sends a message to
    // every partition of the shuffle or the rate is high, as nobody waits for them.
    private bool EndsWindow()
    {
        if (_stream.Query.Window is not { Slide: > 0 } window || _intake.Watermark is not { } watermark)
            return false;
        var isCurrent = Micros.Of(services.Time.GetUtcNow()) - watermark < window.Slide;
        return _stream.Compiled.IsShuffled
            ? isCurrent && window.Slide >= 2 * Micros.Of(CommitPace.MinStepInterval)
                && window.EndsBetween(session.State.Watermark ?? long.MinValue, watermark)
            : (isCurrent || !_pace.IsStretched) && window.EndsBetween(session.Task.ClosedTo, watermark);
    }

    /// <summary>Applies the query to the events that were taken, and commits where there is a reason.</summary>
    private async Task StepAsync(bool mustCommit, CancellationToken cancellationToken)
    {
        if (_sender is not null)
        {
            _sender.Add(_intake.Batch, _intake.Accepted);
        }
        else if (_intake.Batch.Count > 0)
        {
            var mark = session.Task.Mark;
            _intake.Applied(await session.Task.ApplyAsync(_intake.Batch, cancellationToken));
            if (session.RejectsNewKeys)
                _intake.CountDropped(session.Task.RejectNewKeys(mark));
        }
        _pace.Stepped();
        _bytes = 0;
        if (!mustCommit && CanDefer())
        {
            _intake.ClearBatch();
            return;
        }
        if (session.OldestToClose() is { } oldest)
            _intake.CloseTo(oldest);
        if (!_stream.Query.IsWindowed && _intake.Batch.Count > 0 && _sender is null)
            await session.AddRowsAsync(_intake.Watermark, OfEvents, cancellationToken);
        else if (_stream.Query.IsWindowed && !_stream.Compiled.IsShuffled && _intake.Watermark is { } watermark)
            await session.CloseWindowsAsync(watermark, _intake.MaxEventTime ?? watermark, watermark, cancellationToken);
        await AddLateAsync(cancellationToken);
        if (_intake.Poison.Count > 0)
            await session.AddPoisonAsync(_intake.Poison, _intake.Poison.Min(p => p.SequenceNumber), cancellationToken);
        if (!mustCommit && !session.HasOutput && !IsCommitDue())
        {
            _intake.ClearBatch();
            return;
        }
        if (_stream.Compiled.IsShuffled)
            await AddShuffleAsync(idle: false, cancellationToken);
        await CommitIntakeAsync(idle: false, cancellationToken);
    }

    // The rows of a query without windows are written by each step, and are not worth merging.
    private bool CanDefer() =>
        _pace.IsBacklog && (_stream.Query.IsWindowed || _sender is not null) && _intake.Poison.Count == 0 && !IsCommitDue();

    private bool IsCommitDue() => _pace.IsCommitDue(_intake.Uncommitted, GivesAtOnce) || _sender?.Bytes >= MaxBytesAtOnce / 2;

    private Task CommitIntakeAsync(bool idle, CancellationToken cancellationToken)
    {
        var position = session.State with
        {
            LastSequence = _intake.LastSequence,
            LastEnqueued = _intake.LastEnqueued,
            MaxEventTime = _intake.MaxEventTime,
            TimeUnit = _intake.TimeUnit,
            KeySample = _intake.KeySample,
            Marks = _intake.Mark is { } mark ? LogMark.Add(session.State.Marks, mark) : session.State.Marks,
            Watermark = _intake.Watermark,
            Counters = _intake.Counters,
            LastArrival = idle ? session.State.LastArrival : _arrivedAt,
            Idle = idle,
        };
        _intake.Clear();
        _pace.Committed();
        return session.CommitAsync(position, cancellationToken);
    }

    // Every commit sends a message to every partition of the shuffle, if only with the watermark.
    private async Task AddShuffleAsync(bool idle, CancellationToken cancellationToken)
    {
        var targets = _stream.Definition.ShufflePartitions;
        var watermark = _intake.Watermark;
        var parts = _sender?.Take() ?? await session.Task.TakeShuffleAsync(targets, _stream.Query.Shuffle(_stream.Spec.PartitionKey), cancellationToken);
        for (var target = 0; target < targets; target++)
        {
            var part = parts.FirstOrDefault(p => p.Partition == target) ?? new ShufflePart(target, default, 0);
            await session.AddShuffleAsync(part, watermark, idle, cancellationToken);
        }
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
        await session.AddAsync(OutboxKind.Late, file, rows, OfEvents, cancellationToken);
    }

    private OutboxEntry OfEvents(OutboxEntry entry) => entry with { EventTime = _intake.MaxEventTime ?? 0, Enqueued = _intake.LastEnqueued ?? 0 };

    /// <summary>Reads what the log has between the state and an event.</summary>
    /// <returns>False if that is left to the background, which reads the event too.</returns>
    private async Task<bool> CatchUpAsync(StreamEvent next, CancellationToken cancellationToken)
    {
        if (next.SequenceNumber <= _intake.LastSequence + 1)
            return true;
        if (IsNew() && _stream.Definition.From.Time is { } time && Micros.ToTime(next.Enqueued) < time)
            return true; // The stream begins after this event.
        var range = await services.Log.RangeAsync(session.Spec.Hub, session.Partition, cancellationToken);
        return await CatchUpAsync(range, next.SequenceNumber - 1, MaxEventsInCall, cancellationToken) != CatchUp.Deferred;
    }

    /// <summary>Reads what the log has beyond the state.</summary>
    private async Task<CatchUp> CatchUpAsync(long maxEvents, CancellationToken cancellationToken)
    {
        var range = await services.Log.RangeAsync(session.Spec.Hub, session.Partition, cancellationToken);
        session.HubAlarm = range.Last >= range.First && range.Last < _intake.LastSequence ? OtherHub(range.Last) : null;
        return range.Last > _intake.LastSequence ? await CatchUpAsync(range, range.Last, maxEvents, cancellationToken) : CatchUp.Nothing;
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
            catchUpLater();
            return CatchUp.Deferred;
        }
        var withProperties = session.Spec.Properties.Count > 0;
        await foreach (var events in services.Log.ScanAsync(hub, partition, first, last, withProperties, cancellationToken))
        {
            throwIfInterrupted();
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

    // The sequence numbers have started again, so events that were read cannot be told from those that were not.
    private StreamAlarm OtherHub(long last) => new(
        StreamAlarm.OtherHub,
        $"Partition {session.Partition} of hub '{session.Spec.Hub}' ends at event {last}, but event {_intake.LastSequence} has already been read: the hub was deleted and recreated. Rewind the stream to the earliest event to read the new hub.",
        services.Time.GetUtcNow());

    // It may have committed that no event has come.
    private bool IsNew() => _intake is { LastSequence: < 0, BeginsAfter: null };

    private enum CatchUp
    {
        Nothing,
        Done,
        Deferred,
    }
}
