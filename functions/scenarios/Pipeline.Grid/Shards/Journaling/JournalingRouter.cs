using Microsoft.Extensions.Logging;
using Pipeline.Grid.Log;
using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Journaling;

/// <summary>Sends an instance's calls to its journal, maintains that in the background, and replaces it once it is sealed.</summary>
internal sealed class JournalingRouter : ICallRouter
{
    // Each write has all pending entries.
    private const long MergedAtBytes = 1 << 20;
    private const long MaxPendingBytes = 8 << 20;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationToken _stopping;
    private readonly Func<JournaledCalls> _open;
    private readonly TimeProvider _time;
    private readonly CallRate _rate;
    private readonly LogFollower _log;
    private readonly BackgroundLoop _merges;
    private readonly BackgroundLoop _maintenance;
    private readonly int _maxPending;
    private JournaledCalls? _current;
    private int _pending;

    public JournalingRouter(GridShard shard, CommitLog log, GridSettings settings, GridWakeups wakeups, TimeProvider time, ILogger logger)
    {
        (_time, _rate, _maxPending, _stopping) = (time, new CallRate(time), settings.MaxPending, _stop.Token);
        _log = new LogFollower(new LogReader(log, time));
        _open = () => new JournaledCalls(new Journal(shard, _log, time, _stopping), new Dispatcher(settings), _rate, wakeups, time);
        _merges = new BackgroundLoop(() => Current.Journal.MergeAsync(), logger, _stopping);
        _maintenance = new BackgroundLoop(MaintainAsync, logger, _stopping);
    }

    public bool SeesOtherLeases => Current.Journal.View.SeesOtherLeases;

    private JournaledCalls Current
    {
        get { lock (_gate) return _current is { Journal.View.IsClosed: false } ? _current : _current = _open(); }
    }

    public async Task<T> RouteAsync<T>(Func<IHostCalls, Task<T>> call, CancellationToken ct)
    {
        _rate.Count();
        try
        {
            if (Interlocked.Increment(ref _pending) > _maxPending || Current.Journal.View.PendingBytes > MaxPendingBytes)
                throw GridShard.Busy();
            while (true)
            {
                try
                {
                    return await call(Current);
                }
                catch (JournalClosedException)
                {
                    // Another instance has sealed it, and the next journal decides the call again.
                }
            }
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
            if (Current.Journal.View.PendingBytes > (_rate.IsBusy ? MergedAtBytes : 0)) _merges.Wake();
            ScheduleMaintenance();
        }
    }

    /// <summary>Leaves an open journal to the other instances, as a crash does.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_merges.Ended, _maintenance.Ended);
        _log.Dispose();
        _stop.Dispose();
    }

    private void ScheduleMaintenance()
    {
        if (_rate.IsBusy || !Current.Journal.IsAtRest) _maintenance.Wake();
    }

    private async Task MaintainAsync()
    {
        try
        {
            await Task.Delay(_rate.Interval, _time, _stopping);
            _merges.Wake();
            await Current.MaintainAsync();
        }
        finally
        {
            ScheduleMaintenance();
        }
    }
}
