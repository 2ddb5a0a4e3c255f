using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>Decides calls on this instance's journal. They throw <see cref="JournalClosedException"/> once that is sealed.</summary>
internal sealed class JournaledCalls : IHostCalls
{
    private const int MaxLeaseAttempts = 4;

    private readonly PeerJournals _peers;
    private readonly LeasePlanner _planner;
    private readonly LeaseAcquirer _leases;
    private readonly HostCommands _hosts;
    private readonly CallRate _rate;
    private readonly GridWakeups _wakeups;
    private readonly TimeProvider _time;
    private int _workRequests;

    public JournaledCalls(Journal journal, Dispatcher dispatcher, CallRate rate, GridWakeups wakeups, TimeProvider time)
    {
        (Journal, _rate, _wakeups, _time) = (journal, rate, wakeups, time);
        (_peers, _hosts) = (new PeerJournals(journal), new HostCommands(dispatcher));
        _planner = new LeasePlanner(dispatcher, rate, time);
        _leases = new LeaseAcquirer(journal, _peers, _planner);
    }

    public Journal Journal { get; }

    // The hosts of other instances may be the only ones that a unit can still go to.
    private TimeSpan LeaseTime => (2 * _rate.Interval) + TimeSpan.FromSeconds(4);

    // A busy instance reads the log in the background, and a call does so only if that has fallen behind.
    private TimeSpan MaxViewAge => _rate.Interval + TimeSpan.FromSeconds(2);

    public async Task<IReadOnlyList<Assignment>> RequestAsync(HostKey host, WorkRequest request, CancellationToken ct)
    {
        IReadOnlyList<Assignment> tasks;
        // A quiet instance has seen the others' leases too long ago.
        if (Interlocked.Increment(ref _workRequests) == 1 && !_rate.IsBusy) Journal.View.UpdateLeases(leases => leases.SeeOthers([]));
        try
        {
            await RefreshIfDueAsync(ct);
            tasks = await FindWorkAsync(host, request, ct);
        }
        finally
        {
            Interlocked.Decrement(ref _workRequests);
            if (!_rate.IsBusy) ReleaseLeases();
        }

        await Journal.FlushAsync().WaitAsync(ct);
        return tasks;
    }

    public async Task<T> ExecuteAsync<T>(HostKey host, Prerequisite[] prerequisites, Func<GridTransaction, T> decide, CancellationToken ct)
    {
        await RefreshIfDueAsync(ct);
        var (decided, jobs) = await DecideAsync(host, prerequisites, t => (decide(t), JobsToWake(t)), ct);
        await Journal.FlushAsync().WaitAsync(ct);
        jobs.ForEach(_wakeups.Need);
        return decided;
    }

    /// <summary>Ends old leases. On a busy instance, it also renews the stock of units and the view.</summary>
    public async Task MaintainAsync()
    {
        ReleaseLeases();
        if (_rate.IsBusy) await _leases.AcquireAsync();
        if (_rate.IsBusy && Journal.IsOlderThan(_rate.Interval)) await Journal.RefreshAsync();
        await Journal.FlushAsync();
    }

    private static List<string> JobsToWake(GridTransaction view) =>
        [.. view.Events.OfType<ResultReported>().Select(one => one.JobId).Distinct().Where(job => StepPace.IsUrgent(view.State, job))];

    private Task RefreshIfDueAsync(CancellationToken ct) =>
        !_rate.IsBusy || Journal.IsOlderThan(MaxViewAge) ? Journal.RefreshAsync().WaitAsync(ct) : Task.CompletedTask;

    // A quiet instance has no stock.
    private void ReleaseLeases() => Journal.View.UpdateLeases(leases =>
        leases.Release(_rate.IsBusy || Volatile.Read(ref _workRequests) > 0 ? _time.GetUtcNow() - LeaseTime : DateTimeOffset.MaxValue));

    private async Task<IReadOnlyList<Assignment>> FindWorkAsync(HostKey host, WorkRequest request, CancellationToken ct)
    {
        var tasks = await DecideAsync(host, [new Prerequisite.Admission()], t => Dispatch(t, resendsLost: false), ct);
        if (tasks.Count > 0) return tasks;

        // It takes reads to tell a lost task from one that was reported elsewhere. A host that has work gets it with its next heartbeat.
        if (_rate.IsBusy && Journal.LacksWork) await Journal.RefreshAsync().WaitAsync(ct);
        (tasks, var waits) = await DecideAsync(host, [new Prerequisite.Reports([.. request.HeldResults])], t => DispatchOrWait(t, 0), ct);
        for (var attempt = 1; waits; attempt++)
        {
            await _leases.AcquireAsync().WaitAsync(ct);
            (tasks, waits) = await DecideAsync(host, [new Prerequisite.Admission()], t => DispatchOrWait(t, attempt), ct);
        }

        return tasks;

        (IReadOnlyList<Assignment> Tasks, bool Waits) DispatchOrWait(GridTransaction view, int attempts)
        {
            var sent = Dispatch(view, resendsLost: attempts == 0);
            return (sent, sent.Count == 0 && attempts < MaxLeaseAttempts && _planner.TryAddWaiting(view, host.HostId, request));
        }

        IReadOnlyList<Assignment> Dispatch(GridTransaction view, bool resendsLost)
        {
            var sent = _hosts.Request(view, host, request, resendsLost);
            if (sent.Count > 0 && _rate.IsBusy) _planner.AddServed(host.HostId, request, sent.Count);
            return sent;
        }
    }

    // The response must wait until the journal is flushed.
    private async Task<T> DecideAsync<T>(HostKey host, Prerequisite[] prerequisites, Func<GridTransaction, T> decide, CancellationToken ct)
    {
        var pending = prerequisites.ToList();
        while (true)
        {
            // Checked together with the decision, as the view may move at any time.
            var (unmet, decided) = Journal.View.Execute(host.HostId, t =>
            {
                var first = pending.Find(prerequisite => !prerequisite.IsMet(t.State, host.HostId));
                return (first, first is null ? decide(t) : default);
            });
            if (unmet is null) return decided!;
            if (await _peers.ReadUntilMetAsync(host.HostId, unmet).WaitAsync(ct)) pending.Remove(unmet);
        }
    }
}
