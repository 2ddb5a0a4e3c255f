namespace Pipeline.Streams;

/// <summary>
/// When an input partition runs its query (a step) and commits. Both cost little more for many events than for few, so they become rarer
/// as the rate grows, and in a backlog. After a crash, uncommitted events are read from the log again.
/// </summary>
/// <param name="session">The partition's state.</param>
/// <param name="time">The clock.</param>
/// <param name="batchInterval">The configured time between steps.</param>
internal sealed class CommitPace(PartitionSession session, TimeProvider time, TimeSpan batchInterval)
{
    /// <summary>How long events may wait for the query at a moderate rate.</summary>
    public static readonly TimeSpan MinStepInterval = TimeSpan.FromMilliseconds(50);

    // Above this many events a second, the interval grows with the rate, up to tenfold.
    private const double ModerateRate = 25_000;
    private const double MaxStretch = 10;

    private const int MaxUncommitted = 200_000;
    private const int MaxUncommittedInBacklog = 500_000;
    private const int MinBacklogDelivery = 1_000;
    private static readonly TimeSpan CommitInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan BacklogCommitInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinBacklogAge = TimeSpan.FromMilliseconds(250);

    private long _committedAt;
    private long _committedBy;
    private long _steppedAt;
    private long? _backlogAt;

    /// <summary>Whether the latest events were part of a backlog, in which throughput matters more than latency.</summary>
    public bool IsBacklog => _backlogAt is not null;

    /// <summary>Whether steps are further apart, because of the rate or the setting.</summary>
    public bool IsStretched => StepInterval > MinStepInterval;

    /// <summary>Whether the events that were taken have waited long enough for the query.</summary>
    public bool IsStepDue => time.GetElapsedTime(_steppedAt) >= StepInterval;

    /// <summary>Of a followed view: the time between two commits.</summary>
    public TimeSpan BarrierInterval =>
        Barriers.AtMost(StepInterval) is var ofRate && ofRate > session.BarrierInterval ? ofRate : session.BarrierInterval;

    /// <summary>Of a followed view: whether the clock has passed a barrier since the last commit.</summary>
    public bool HasPassedBarrier => Barriers.Last(Micros.Of(time.GetUtcNow()), BarrierInterval) > _committedBy;

    private TimeSpan StepInterval =>
        MinStepInterval * Math.Max(batchInterval / MinStepInterval, Math.Min(session.State.Rate.PerSecond / ModerateRate, MaxStretch));

    /// <summary>Whether a delivery is large and old enough to be part of a backlog.</summary>
    public bool IsBehind(IReadOnlyList<StreamEvent> delivery) =>
        delivery.Count >= MinBacklogDelivery && time.GetUtcNow() - Micros.ToTime(delivery[^1].Enqueued) >= MinBacklogAge;

    /// <summary>Whether events that wait should go on waiting: more of a backlog is arriving, or the step is not due yet.</summary>
    public bool ExpectsMore(long uncommitted) => _backlogAt is { } at
        ? time.GetElapsedTime(at) < MinStepInterval && !IsCommitDue(uncommitted, isUrgent: false)
        : IsStretched && !IsStepDue;

    /// <summary>Whether it is time for a commit.</summary>
    /// <param name="uncommitted">The events since the last one.</param>
    /// <param name="isUrgent">Whether every step has output that is waited for.</param>
    public bool IsCommitDue(long uncommitted, bool isUrgent)
    {
        // The limit of the state is checked at commits.
        var (maxEvents, interval) = IsBacklog
            ? (Math.Min(MaxUncommittedInBacklog, session.Stream.Spec.State.MaxKeys / 10), BacklogCommitInterval)
            : (MaxUncommitted, isUrgent ? MinStepInterval : CommitInterval);
        return session.State.Commit == 0 || uncommitted >= maxEvents || time.GetElapsedTime(_committedAt) >= interval;
    }

    /// <summary>Notes that events were taken.</summary>
    public void Took(bool isBacklog) => _backlogAt = isBacklog ? time.GetTimestamp() : null;

    /// <summary>Notes a step.</summary>
    public void Stepped() => _steppedAt = time.GetTimestamp();

    /// <summary>Notes a commit.</summary>
    public void Committed() => (_committedAt, _committedBy) = (time.GetTimestamp(), Micros.Of(time.GetUtcNow()));
}
