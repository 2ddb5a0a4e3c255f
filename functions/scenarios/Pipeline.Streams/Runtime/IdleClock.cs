namespace Pipeline.Streams;

/// <summary>
/// Lets event time follow the clock while no events arrive, for rows that wait for the watermark, such as the timeouts of an outer join.
/// Those rows are never corrected, so it goes no further than they need, and not at all after events of the past.
/// </summary>
internal sealed class IdleClock(PartitionSession session, TimeProvider time)
{
    // Each step is a commit.
    private const int StepsOfReach = 30;

    private static readonly TimeSpan s_maxSkew = TimeSpan.FromMinutes(5);

    private (DateTimeOffset Arrival, long At) _next;

    // The last arrival after which no event waits any more, but only timers.
    private DateTimeOffset _emittedAll;

    /// <summary>Whether <see cref="Advance"/> may have something to do.</summary>
    public bool IsDue => session.Stream.Query is { HasWaitingRows: true, IsWindowed: false } && session.State.Keys > 0
        && (_next.Arrival != session.State.LastArrival || Now >= _next.At);

    /// <summary>Whether the clock is going to emit rows that wait, unless events arrive first.</summary>
    public bool WillAdvance => session.Stream.Query is { HasWaitingRows: true, IsWindowed: false } && session.State.Keys > 0
        && (_next.Arrival != session.State.LastArrival || _next.At != long.MaxValue);

    /// <summary>When <see cref="Advance"/> next has something to do; null for never.</summary>
    public DateTimeOffset? DueAt
    {
        get
        {
            if (!WillAdvance) return null;
            return IsDue ? time.GetUtcNow() : DueTime.Of(_next.At, Now, time.GetUtcNow());
        }
    }

    private long Now => Micros.Of(time.GetUtcNow());

    /// <summary>The next watermark; null if it stays.</summary>
    /// <param name="clock">The clock of the source, all of whose events must have been read; null if there are none.</param>
    /// <param name="latestRow">The time of the latest row that waits, if that may be after the latest event.</param>
    public long? Advance(EventClock? clock, long? latestRow = null)
    {
        _next = (session.State.LastArrival, long.MaxValue);
        var (spec, history) = (session.Stream.Spec, session.Stream.Query.History!);
        if (clock is not var (latest, enqueued, delay, _) || enqueued - latest > Micros.Of(s_maxSkew + delay)) return null;

        var byClock = latest - Micros.Of(delay) + Now - enqueued;
        var reach = history.Waits ? 0 : history.Tables.Max(table => table.Reach) + 1;
        var allowed = Micros.Of(spec.Late.Allowed);
        var needed = Math.Max(latest, latestRow ?? latest) + reach + allowed;
        if (byClock < needed)
        {
            _next.At = Now + Math.Min(needed - byClock, (needed - latest + Micros.Of(delay)) / StepsOfReach);
            return byClock;
        }

        if (_emittedAll != session.State.LastArrival)
        {
            (_emittedAll, _next.At) = (session.State.LastArrival, Now);
            return needed;
        }

        if (session.Task.NextTimer + allowed is not { } timer) return null;
        _next.At = Now + Math.Max(0, timer - byClock);
        return timer < byClock ? byClock : null;
    }
}
