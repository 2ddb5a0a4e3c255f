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

    private long Now => Micros.Of(time.GetUtcNow());

    /// <summary>The next watermark, given the input partitions, which must have read all their events; null if it stays.</summary>
    public long? Advance(IEnumerable<PartitionState> inputs)
    {
        _next = (session.State.LastArrival, long.MaxValue);
        var (spec, history) = (session.Stream.Spec, session.Stream.Query.History!);
        if (inputs.MaxBy(input => input.MaxEventTime) is not { MaxEventTime: { } latest, LastEnqueued: { } enqueued }) return null;
        if (enqueued - latest > Micros.Of(s_maxSkew + spec.Watermark.Delay)) return null;

        var byClock = latest - Micros.Of(spec.Watermark.Delay) + Now - enqueued;
        var reach = history.Waits ? 0 : history.Tables.Max(table => table.Reach) + 1;
        var allowed = Micros.Of(spec.Late.Allowed);
        var needed = latest + reach + allowed;
        if (byClock < needed)
        {
            _next.At = Now + Math.Min(needed - byClock, (needed - latest + Micros.Of(spec.Watermark.Delay)) / StepsOfReach);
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
