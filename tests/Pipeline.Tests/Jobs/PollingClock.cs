namespace Pipeline.Tests.Jobs;

/// <summary>
/// A clock for tasks that poll. Their pauses end as usual, but elapsed time moves and periodic timers fire only when a test says so:
/// no timeout depends on the speed of the machine.
/// </summary>
internal sealed class PollingClock : TimeProvider
{
    private readonly List<Action> _periodic = [];
    private long _ticks;

    /// <summary>Whether a pause of up to a second ends at once and moves the clock by its length.</summary>
    public bool SkipsPauses { get; set; }

    public TimeSpan Elapsed => TimeSpan.FromTicks(GetTimestamp());

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

    /// <summary>Fires every periodic timer once.</summary>
    public void Tick()
    {
        Action[] timers;
        lock (_periodic)
            timers = [.. _periodic];
        foreach (var fire in timers)
            fire();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (period > TimeSpan.Zero)
        {
            lock (_periodic)
                _periodic.Add(() => callback(state));
            return System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
        if (!SkipsPauses || dueTime < TimeSpan.Zero || dueTime > TimeSpan.FromSeconds(1))
            return System.CreateTimer(callback, state, dueTime, period);
        Advance(dueTime);
        return System.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
