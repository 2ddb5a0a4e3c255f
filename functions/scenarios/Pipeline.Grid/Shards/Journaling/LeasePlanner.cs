using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>Picks the units to lease: for the requests that wait, and as a stock, by repeating the recent requests.</summary>
/// <remarks>It is used only within the view's lock.</remarks>
internal sealed class LeasePlanner(Dispatcher dispatcher, CallRate rate, TimeProvider time)
{
    private readonly List<Demand> _served = [];
    private readonly List<Demand> _waiting = [];

    public void AddServed(string hostId, WorkRequest request, int tasks) => Add(_served, hostId, request, tasks);

    /// <summary>Has the next plan lease units for a request that has got none. Returns false if there are none for it.</summary>
    public bool TryAddWaiting(GridTransaction view, string hostId, WorkRequest request)
    {
        if (view.State.Hosts.Find(hostId) is not { } host) return false;
        var tasks = Math.Min(request.MaxTasks, dispatcher.Room(view.State, host));
        if (tasks <= 0 || request.Seconds <= 0 || !dispatcher.HasWorkUnder(view, host, request, [null, LeaseTable.Claimed])) return false;
        // Requests that arrive meanwhile take some.
        Add(_waiting, hostId, request, 2 * tasks);
        return true;
    }

    /// <summary>Claims units for the requests so far, and returns the hosts that wait for them.</summary>
    public HashSet<string> Claim(GridTransaction view, LeaseTable leases, UnitShare share)
    {
        // The stock has a unit for each task of this time, which is longer than the time between two plans.
        var window = rate.Interval + TimeSpan.FromSeconds(2);
        _served.RemoveAll(demand => time.GetElapsedTime(demand.At) > window);
        var missing = _served.Sum(demand => demand.Tasks) - Stock(view.State);
        foreach (var demand in _waiting) missing -= ClaimFor(demand, demand.Tasks);
        foreach (var demand in Enumerable.Reverse(_served)) missing -= ClaimFor(demand, Math.Min(missing, demand.Tasks));
        var hosts = _waiting.Select(demand => demand.HostId).ToHashSet();
        _waiting.Clear();
        return hosts;

        int ClaimFor(Demand demand, int maxUnits)
        {
            if (view.State.Hosts.Find(demand.HostId) is not { } host) return 0;
            var claimed = 0;
            for (; claimed < maxUnits && dispatcher.FindUnleased(view, host, demand.Request, share) is { } unit; claimed++)
                leases.Claim(unit.Key);
            return claimed;
        }
    }

    private static int Stock(GridState state) => state.Jobs.Rows.SelectMany(job => state.Index.Job(job.Setup.JobId)?.Unsent ?? [])
        .Where(queue => queue.Journal == LeaseTable.Own).Sum(queue => queue.Fresh.Count + queue.Begun.Count);

    private void Add(List<Demand> demands, string hostId, WorkRequest request, int tasks) =>
        demands.Add(new Demand(hostId, request with { HeldResults = [] }, tasks, time.GetTimestamp()));

    private sealed record Demand(string HostId, WorkRequest Request, int Tasks, long At);
}
