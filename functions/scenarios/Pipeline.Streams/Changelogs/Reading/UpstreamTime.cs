namespace Pipeline.Streams;

/// <summary>
/// Combines the event time of the writers that a partition follows, by the rules by which a shuffle combines its senders. A query over
/// views so closes its windows and ends its waits when that query over their sources would.
/// </summary>
internal sealed class UpstreamTime(PartitionSession session, TimeProvider time)
{
    // A source partition that is silent for longer, in event time, may be gone for good.
    private static readonly TimeSpan s_retained = TimeSpan.FromHours(1);

    private IReadOnlyList<TimeProgress?> _writers = [];
    private bool _wasIdle = session.State.Idle || session.State.Commit == 0;

    /// <summary>When events began to arrive after a silence, while idle writers are still expected to follow; otherwise null.</summary>
    public DateTimeOffset? WokeAt { get; private set; } = session.State.WokeAt;

    /// <summary>The time of all writers together; null while a writer has none.</summary>
    public TimeProgress? Combined { get; private set; }

    /// <summary>The time before which no row is expected any more; null while that is not known.</summary>
    public long? Settled
    {
        get
        {
            if (Combined is not { Watermark: { } watermark } all) return null;
            var hasRoom = session.Task.Remembered <= session.Stream.Spec.State.MaxKeys / 4
                && session.State.Keys <= session.Stream.Spec.State.MaxKeys;
            if (!hasRoom) return watermark;
            if (all.ExpectsEvents) return null;
            // Windows are retained, so that an idle partition can correct them. Rows that wait are never corrected.
            return session.Stream.Query.HasWaitingRows ? watermark : all.Slowest ?? watermark;
        }
    }

    /// <summary>Takes the time of each writer.</summary>
    /// <returns>Whether the combined time has changed.</returns>
    public bool Update(IReadOnlyList<TimeProgress?> writers)
    {
        var (before, now) = (Combined, time.GetUtcNow());
        _writers = writers;
        var known = writers.OfType<TimeProgress>().ToList();
        if (known.Count < writers.Count || known.Count == 0)
        {
            Combined = null;
            return before is not null;
        }

        var (active, timeout) = (known.FindAll(writer => !writer.IsIdle), known.Max(writer => writer.IdleTimeout));
        if (_wasIdle && active.Count > 0) WokeAt = now;
        if (now - WokeAt >= timeout || active.Count == 0) WokeAt = null;
        _wasIdle = active.Count == 0;
        var watermark = _wasIdle ? known.Max(writer => writer.Watermark) : Least(active);
        var recent = known.Select(writer => writer.Slowest ?? writer.Watermark).Where(own => own > watermark - Micros.Of(s_retained));
        Combined = new TimeProgress(watermark, _wasIdle, timeout)
        {
            Slowest = recent.Min() is var slowest && slowest < watermark ? slowest : null,
            // A writer with windows or buffered rows is idle only when it has emitted all, and waits for its own idle partitions.
            ExpectsEvents = known.Exists(writer => writer.ExpectsEvents)
                || (WokeAt is not null && known.Exists(writer => writer is { IsIdle: true, PassesLateEvents: true })),
            PassesLateEvents = known.TrueForAll(writer => writer.PassesLateEvents),
            Clock = EventClock.Latest(known.Select(writer => writer.Clock)),
        };
        return Combined != before;
    }

    /// <summary>Lets the wait for idle writers end without a new checkpoint of theirs.</summary>
    /// <returns>Whether the combined time has changed.</returns>
    public bool Tick() => Update(_writers);

    private static long? Least(List<TimeProgress> writers) =>
        writers.Exists(writer => writer.Watermark is null) ? null : writers.Min(writer => writer.Watermark);
}
