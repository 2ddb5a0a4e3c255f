namespace Pipeline.Tests.Streams.Billing;

/// <summary>Tests on a <see cref="SimulatedClock"/> run alone, because the clock watches the thread pool.</summary>
[CollectionDefinition(nameof(SimulatedClock), DisableParallelization = true)]
public sealed class SimulatedClockUsers;

/// <summary>A clock that jumps to its next timer whenever the process has nothing left to do. Computing so takes no time.</summary>
internal sealed class SimulatedClock : TimeProvider
{
    private static readonly DateTimeOffset s_start = new(2027, 1, 5, 12, 0, 1, TimeSpan.Zero);

    private readonly PriorityQueue<(Alarm Alarm, long Setting), (long At, long Setting)> _alarms = new();
    private long _now;
    private long _settings;

    // The test runner blocks some threads of the pool: the fewest that were seen busy.
    private int _blocked = int.MaxValue;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public TimeSpan Elapsed => TimeSpan.FromTicks(GetTimestamp());

    public override long GetTimestamp() => Volatile.Read(ref _now);

    public override DateTimeOffset GetUtcNow() => s_start + Elapsed;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var alarm = new Alarm(this, () => callback(state));
        alarm.Change(dueTime, period);
        return alarm;
    }

    public Task DelayAsync(TimeSpan time, CancellationToken ct = default) =>
        time > TimeSpan.Zero ? Task.Delay(time, this, ct) : Task.CompletedTask;

    /// <summary>Runs a simulation, and moves the clock for it.</summary>
    public Task<T> RunAsync<T>(Func<Task<T>> simulation)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows writes files without a thread of the pool, so the clock would not wait for them.");
        return Task.Factory.StartNew(Drive, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

        Task<T> Drive()
        {
            for (var look = 0; look < 50; look++)
            {
                Thread.Sleep(1);
                IsQuiet();
            }

            var running = Task.Run(simulation);
            while (!running.IsCompleted)
            {
                SpinWait.SpinUntil(() => running.IsCompleted || IsQuiet());
                FireNext();
            }

            return running;
        }
    }

    private static int BusyThreads()
    {
        ThreadPool.GetMaxThreads(out var all, out _);
        ThreadPool.GetAvailableThreads(out var available, out _);
        return all - available;
    }

    private bool IsQuiet()
    {
        var busy = BusyThreads();
        _blocked = Math.Min(_blocked, busy);
        return busy == _blocked && ThreadPool.PendingWorkItemCount == 0 && BusyThreads() <= _blocked;
    }

    private void FireNext()
    {
        Alarm alarm;
        lock (_alarms)
        {
            if (!_alarms.TryDequeue(out var next, out var due) || next.Setting != next.Alarm.Setting) return;
            Volatile.Write(ref _now, due.At);
            alarm = next.Alarm;
            if (alarm.Period > TimeSpan.Zero) alarm.Change(alarm.Period, alarm.Period);
        }

        alarm.Fire();
    }

    private sealed class Alarm(SimulatedClock clock, Action fire) : ITimer
    {
        public long Setting { get; private set; }

        public TimeSpan Period { get; private set; }

        public void Fire() => fire();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock._alarms)
            {
                (Setting, Period) = (++clock._settings, period);
                if (dueTime != Timeout.InfiniteTimeSpan) clock._alarms.Enqueue((this, Setting), (clock._now + dueTime.Ticks, Setting));
            }

            return true;
        }

        public void Dispose() => Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
