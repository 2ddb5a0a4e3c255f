using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Journaling;

/// <summary>Leases units to a journal ahead of the requests, by repeating the recent ones against the units without a lease.</summary>
internal sealed class LeasePlanner(string journal, Dispatcher dispatcher, TimeProvider time)
{
    // The stock has a unit for each task of this time, which is longer than the time between two commits.
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(3);

    // The hosts of other instances may be the only ones that a unit can still go to.
    private static readonly TimeSpan s_leaseTime = TimeSpan.FromSeconds(6);

    private readonly Lock _gate = new();
    private readonly List<Demand> _served = [];
    private readonly List<Demand> _waiting = [];

    /// <summary>The entry that ends the leases which have lasted long enough.</summary>
    public ReleaseEntry Release() => new(journal, time.GetUtcNow() - s_leaseTime);

    public void AddServed(string hostId, WorkRequest request, int tasks) => Add(_served, hostId, request, tasks);

    /// <summary>Has the next plan lease units for a request that has got none. Returns false if there are none for it.</summary>
    public bool TryAddWaiting(GridTransaction view, string hostId, WorkRequest request)
    {
        if (view.State.Hosts.Find(hostId) is not { } host) return false;
        var tasks = Math.Min(request.MaxTasks, dispatcher.Room(view.State, host));
        if (tasks <= 0 || request.Seconds <= 0 || dispatcher.FindUnleased(view, host, request) is null) return false;
        // Requests that arrive meanwhile take some.
        Add(_waiting, hostId, request, 2 * tasks);
        return true;
    }

    /// <summary>The command that leases units for the requests so far.</summary>
    public Action<GridTransaction> Plan()
    {
        lock (_gate)
        {
            _served.RemoveAll(demand => time.GetElapsedTime(demand.At) > s_window);
            var (waiting, served) = (_waiting.ToList(), _served.ToList());
            _waiting.Clear();
            return transaction =>
            {
                foreach (var demand in waiting) Lease(transaction, demand, demand.Tasks);
                var missing = served.Sum(demand => demand.Tasks) - Stock(transaction.State);
                foreach (var demand in Enumerable.Reverse(served)) missing -= Lease(transaction, demand, Math.Min(missing, demand.Tasks));
            };
        }
    }

    private void Add(List<Demand> demands, string hostId, WorkRequest request, int tasks)
    {
        lock (_gate) demands.Add(new Demand(hostId, request with { HeldResults = [] }, tasks, time.GetTimestamp()));
    }

    private int Stock(GridState state) => state.Jobs.Rows.SelectMany(job => state.Index.Job(job.Setup.JobId)?.Unsent ?? [])
        .Where(queue => queue.Journal == journal).Sum(queue => queue.Fresh.Count + queue.Begun.Count);

    private int Lease(GridTransaction transaction, Demand demand, int maxUnits)
    {
        if (transaction.State.Hosts.Find(demand.HostId) is not { } host) return 0;
        var leased = 0;
        for (; leased < maxUnits && dispatcher.FindUnleased(transaction, host, demand.Request) is { } unit; leased++)
            transaction.Emit(new UnitLeased(unit.JobId, unit.Setup.Number, new UnitLease(journal, transaction.Now)));
        return leased;
    }

    private sealed record Demand(string HostId, WorkRequest Request, int Tasks, long At);
}
