namespace Pipeline.Streams;

/// <summary>What an input partition does with the events that it has taken. It is chosen once, when the session opens.</summary>
internal abstract class InputMode(PartitionSession session, EventIntake intake)
{
    /// <summary>Whether every step has output that is waited for. Windows are wanted only when they end.</summary>
    public virtual bool EmitsAtOnce => true;

    /// <summary>Whether the steps of a backlog may share a commit.</summary>
    public virtual bool MergesSteps => true;

    /// <summary>The size of the events that it buffers until the next commit.</summary>
    public virtual long BufferedBytes => 0;

    /// <summary>When <see cref="IdleAsync"/> next has something to do, if the partition is idle by then; null for never.</summary>
    public abstract DateTimeOffset? DueAt { get; }

    protected PartitionSession Session => session;

    protected EventIntake Intake => intake;

    /// <summary>The end of the partition's log when the partition last found nothing to read; null if it never has.</summary>
    public long? LogEnd { get; set; } = session.State.LogEnd;

    /// <summary>The next event is not expected before this time, in microseconds since 1970.</summary>
    public long Through { get; set; }

    /// <summary>Which of the query's sources the events are of.</summary>
    protected int Source { get; init; }

    public static InputMode Of(PartitionSession session, EventIntake intake, int source) => session.Stream.Compiled switch
    {
        { GathersEvents: true } => new ShuffledEvents(session, intake) { Source = source },
        { IsShuffled: true } => new ShuffledPartials(session, intake) { Source = source },
        { Query.IsWindowed: true } => new LocalWindows(session, intake) { Source = source },
        _ => new LocalRows(session, intake) { Source = source },
    };

    /// <summary>Of a partition that reads a view: what the rows that it has read are made from; otherwise null.</summary>
    public WriterProgress? Upstream { get; set; }

    /// <summary>What the partition has read.</summary>
    public SenderProgress Read => Upstream is { } view
        ? new(session.State.Commit + 1, view.Enqueued, view.Enqueued) { Sources = view.Positions }
        : new(Math.Max(intake.LastSequence, LogEnd ?? -1), intake.LastEnqueued ?? 0, Math.Max(Through, intake.LastEnqueued ?? 0));

    /// <summary>Applies the query to the batch.</summary>
    public virtual async Task ApplyAsync(CancellationToken cancellationToken)
    {
        if (intake.Batch.Count == 0)
            return;
        await session.Rows.ReserveAsync(intake.Batch.Count, cancellationToken);
        var mark = session.Task.Mark;
        intake.Applied(await session.Task.ApplyAsync(intake.Batch, cancellationToken, Source));
        if (session.RejectsNewKeys)
            intake.CountDropped(session.Task.RejectNewKeys(mark));
    }

    /// <summary>
    /// Whether a window has ended for which a step is due. Sessions and sliding windows may end at any time: they wait for the next step.
    /// </summary>
    public bool EndsWindow(DateTimeOffset now, bool isStretched) =>
        session.Stream.Query.Window is { Slide: > 0 } window && intake.Watermark is { } watermark
        && EndsWindow(window, watermark, isCurrent: Micros.Of(now) - watermark < window.Slide, isStretched);

    /// <summary>Adds the results of a step to the next commit.</summary>
    public virtual Task EmitAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Adds what goes with every commit of events.</summary>
    public virtual Task PrepareCommitAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Adds the output of a time without events to the next commit, and returns whether that is needed.</summary>
    public virtual Task<bool> IdleAsync(TimeSpan silence, CancellationToken cancellationToken) => Task.FromResult(false);

    /// <summary>Adds the corrections of windows that were emitted early to the next commit, and returns whether that is needed.</summary>
    public virtual Task<bool> CorrectAsync(CancellationToken cancellationToken) => Task.FromResult(false);

    /// <summary>Adds the output of the end of the input to the next commit, and returns whether that is needed.</summary>
    public abstract Task<bool> FinishAsync(CancellationToken cancellationToken);

    /// <summary>The last commit of the partition, moved on to what it has taken since.</summary>
    public PartitionState Position() => session.State with
    {
        LastSequence = intake.LastSequence,
        LastEnqueued = intake.LastEnqueued,
        LogEnd = LogEnd > intake.LastSequence ? LogEnd : null,
        MaxEventTime = intake.MaxEventTime,
        TimeUnit = intake.TimeUnit,
        Units = intake.Units,
        KeySample = intake.KeySample,
        Marks = intake.Mark is { } mark ? LogMark.Add(session.State.Marks, mark) : session.State.Marks,
        Watermark = intake.Watermark,
        Counters = intake.Counters,
        CommitMarks = session.Stream.Compiled.IsShuffled ? CommitMark.Next(session.State) : null,
        Late = intake.Missed,
        Disorder = session.Stream.Compiled.HasLateness ? intake.Disorder : 0,
        Reread = intake.Reread,
    };

    /// <summary>An output with the times of the events that it comes from.</summary>
    public OutboxEntry OfEvents(OutboxEntry entry) =>
        entry with { EventTime = intake.MaxEventTime ?? 0, Enqueued = intake.LastEnqueued ?? 0 };

    /// <summary>The watermark up to which a step emits.</summary>
    protected long? EmitsUpTo => intake.Watermark is not { } watermark ? null
        : session.WithEmittedBefore(watermark, hasJustCaughtUp: session.State.Reread is not null && intake.Reread is null);

    protected virtual bool EndsWindow(StreamWindow window, long watermark, bool isCurrent, bool isStretched) => false;
}

/// <summary>Emits the rows of a query without windows.</summary>
internal sealed class LocalRows(PartitionSession session, EventIntake intake) : InputMode(session, intake)
{
    // Each step writes its rows, which are not worth merging.
    public override bool MergesSteps => false;

    public override DateTimeOffset? DueAt => Session.IdleClock.DueAt;

    public override Task EmitAsync(CancellationToken cancellationToken)
    {
        if (EmitsUpTo is { } emitted) Intake.AdvanceTo(emitted);
        return Intake.Batch.Count > 0 || ViewHub.Is(Session.Spec.Hub) || Session.State.Reread is not null
            ? Session.AddRowsAsync(Intake.Watermark, OfEvents, cancellationToken) : Task.CompletedTask;
    }

    public override async Task<bool> IdleAsync(TimeSpan silence, CancellationToken cancellationToken)
    {
        if (silence < Session.Spec.Watermark.Idle || !Session.IdleClock.IsDue
            || Session.IdleClock.Advance(EventClock.Of(Session.State, Session.Spec)) is not { } time)
            return false;
        Intake.AdvanceTo(time);
        await Session.AddRowsAsync(time, OfEvents, cancellationToken);
        return true;
    }

    public override async Task<bool> FinishAsync(CancellationToken cancellationToken)
    {
        if (Session.Stream.Query.HasHistory)
            await Session.AddLastRowsAsync(OfEvents, cancellationToken);
        return Session.Stream.Query.HasHistory;
    }
}

/// <summary>Closes windows whose groups all arrive in this partition.</summary>
internal sealed class LocalWindows(PartitionSession session, EventIntake intake) : InputMode(session, intake)
{
    public override bool EmitsAtOnce => false;

    public override DateTimeOffset? DueAt => DueTime.Of(Session.Task.NextClosing(), Intake.Watermark, Session.State.LastArrival);

    public override Task EmitAsync(CancellationToken cancellationToken) => CloseAsync(EmitsUpTo, cancellationToken);

    public override Task<bool> CorrectAsync(CancellationToken cancellationToken) => CloseAsync(Session.CorrectionsDueAt, cancellationToken);

    // Windows come early, as if event time went on with the clock.
    public override async Task<bool> IdleAsync(TimeSpan silence, CancellationToken cancellationToken) =>
        silence >= Session.Spec.Watermark.Idle && Intake.Watermark is { } watermark
        && await CloseAsync(Session.Task.AheadOf(watermark, watermark + Micros.Of(silence)), cancellationToken);

    public override Task<bool> FinishAsync(CancellationToken cancellationToken) =>
        CloseAsync(Session.Stream.Query.IsTotal ? 0 : Session.Task.CompletionOfAll(), cancellationToken);

    // At a high rate nobody waits for windows of the past.
    protected override bool EndsWindow(StreamWindow window, long watermark, bool isCurrent, bool isStretched) =>
        (isCurrent || !isStretched) && window.EndsBetween(Session.Task.ClosedTo, watermark);

    private async Task<bool> CloseAsync(long? upTo, CancellationToken cancellationToken) =>
        upTo is { } time && Intake.Watermark is { } watermark
        && await Session.CloseWindowsAsync(time, Intake.MaxEventTime ?? watermark, watermark, cancellationToken);
}

/// <summary>Hash-partitions partial aggregates. Every commit sends a message to every partition, if only with the watermark.</summary>
internal class ShuffledPartials(PartitionSession session, EventIntake intake) : InputMode(session, intake)
{
    public override DateTimeOffset? DueAt => Session.State.Idle ? null : Session.State.LastArrival;

    public override Task PrepareCommitAsync(CancellationToken cancellationToken) => SendAsync(idle: false, cancellationToken);

    // A partition that has had no event yet holds back no windows: they are retained to be corrected by it.
    public override async Task<bool> IdleAsync(TimeSpan silence, CancellationToken cancellationToken) =>
        (silence >= Session.Spec.Watermark.Idle || Intake.LastEnqueued is null || Session.State.Commit == 0)
        && await FinishAsync(cancellationToken);

    public override async Task<bool> FinishAsync(CancellationToken cancellationToken)
    {
        if (!Session.State.Idle)
            await SendAsync(idle: true, cancellationToken);
        return !Session.State.Idle;
    }

    // Windows of the past are not worth a message to every partition.
    protected override bool EndsWindow(StreamWindow window, long watermark, bool isCurrent, bool isStretched) =>
        isCurrent && window.Slide >= 2 * Micros.Of(CommitPace.MinStepInterval)
        && window.EndsBetween(Session.State.Watermark ?? long.MinValue, watermark);

    protected virtual async Task<IReadOnlyList<ShufflePart>> TakeAsync(int targets, CancellationToken cancellationToken)
    {
        var by = Session.Stream.Query.Shuffle(Session.Stream.Spec.PartitionKey);
        return Session.Rows.HasTask ? await Session.Task.TakeShuffleAsync(targets, by, cancellationToken) : [];
    }

    private async Task SendAsync(bool idle, CancellationToken cancellationToken)
    {
        var targets = Session.Stream.Definition.ShufflePartitions;
        var isBehind = !idle && Intake.LastSequence < Session.Stream.Definition.CatchUpTo?.GetValueOrDefault(Session.Place.Partition, -1);
        // A partition that has read only a TRUNCATE has no watermark, which the first output of its generation would wait for.
        idle |= Session.Stream.Definition.CatchUpTo is not null && !isBehind && Intake.Watermark is null;
        var parts = await TakeAsync(targets, cancellationToken);
        for (var target = 0; target < targets; target++)
        {
            var part = parts.FirstOrDefault(p => p.Partition == target) ?? new ShufflePart(target, default, 0);
            await Session.AddShuffleAsync(
                part, isBehind ? null : Intake.Watermark, idle, Read, isRereading: Intake.Reread is not null, cancellationToken);
        }
    }
}

/// <summary>Hash-partitions the events themselves, for joins and deduplication.</summary>
internal sealed class ShuffledEvents(PartitionSession session, EventIntake intake) : ShuffledPartials(session, intake)
{
    private readonly EventSender _sender = new(session.Stream, session.Source);

    public override long BufferedBytes => _sender.Bytes;

    public override Task ApplyAsync(CancellationToken cancellationToken)
    {
        _sender.Add(Intake.Batch, Intake.Accepted);
        return Task.CompletedTask;
    }

    protected override Task<IReadOnlyList<ShufflePart>> TakeAsync(int targets, CancellationToken cancellationToken) =>
        Task.FromResult(_sender.Take());
}
