namespace Pipeline.Jobs;

/// <summary>Describes the pools: their runners, what waits, and why those runners cannot take it.</summary>
internal sealed class PoolViewer(PoolStore pools, RunnerPresence presence, OfferStore offers, WaitingGangs gangs, TimeProvider time)
{
    // The tasks of a job have equal needs, so one offer is read for each of the oldest jobs.
    private const int MaxJobs = 20;

    public async Task<IReadOnlyList<PoolView>> ListAsync(CancellationToken ct)
    {
        var all = await pools.ListAsync(ct);
        var waiting = all.Count == 0 ? [] : await gangs.ListAsync(ct);
        return await Concurrent.SelectAsync(all, pool => ViewAsync(pool, waiting.FindAll(gang => gang.Pools.Contains(pool.Name)), ct), ct);
    }

    private static string? FindObstacle(OfferedTask task, List<RunnerState> runners)
    {
        if (runners.Exists(runner => runner.WhenIdle().Fits(task.Needs, task.NeedsLinux)))
            return null;
        return task.NeedsLinux && runners.TrueForAll(runner => runner.Platform != RunnerState.Linux)
            ? "A task needs Linux, which no runner has."
            : $"A task needs {task.Needs}, which no runner{(task.NeedsLinux ? " on Linux" : "")} has.";
    }

    private static string? FindObstacle(WaitingGang gang, List<RunnerState> runners)
    {
        var count = runners.Where(runner => runner.Address is not null && runner.WhenIdle().Fits(gang.Needs, needsLinux: true))
            .CountBy(runner => runner.Network ?? "").Select(network => network.Value).DefaultIfEmpty().Max();
        var size = gang.Needs == default ? "" : $", each with {gang.Needs}";
        return count >= gang.Hosts
            ? null
            : $"A gang needs {gang.Hosts} runners on Linux with --advertise in one network{size}, and the pool has {count}.";
    }

    private async Task<PoolView> ViewAsync(RunnerPool pool, List<WaitingGang> waitingGangs, CancellationToken ct)
    {
        var open = (await offers.Queues.ListAsync(pool.Name, ct)).FindAll(entry => !entry.IsTaken);
        var runners = await presence.ListAsync(pool, ct);
        var up = runners.Where(IsUp).Select(runner => runner.State).ToList();
        var waiting = open.Count + waitingGangs.Count;
        return new PoolView(pool.Name, pool.Labels, pool.Region, pool.Users, pool.LeaseSeconds, waiting, runners.ConvertAll(ViewOf))
        {
            Obstacles = up.Count == 0 ? [] : await FindObstaclesAsync(open, waitingGangs, up, ct),
        };
    }

    private async Task<List<string>> FindObstaclesAsync(
        List<QueueEntry> open, List<WaitingGang> waitingGangs, List<RunnerState> runners, CancellationToken ct)
    {
        var oldest = open.OrderBy(entry => entry.Ticks).DistinctBy(entry => entry.JobId).Take(MaxJobs).ToList();
        var found = await Concurrent.SelectAsync(oldest, entry => offers.FindAsync(entry.JobId, entry.Id, ct), ct);
        var ofTasks = found.OfType<Offer>().Select(offer => FindObstacle(offer.Task, runners));
        return [.. ofTasks.Concat(waitingGangs.Select(gang => FindObstacle(gang, runners))).OfType<string>().Distinct()];
    }

    private bool IsUp(PresentRunner runner) => time.GetUtcNow() <= runner.DueAt;

    private RunnerView ViewOf(PresentRunner runner)
    {
        var (state, isUp) = (runner.State, IsUp(runner));
        var status = isUp ? MemberStatus.Up : MemberStatus.Down;
        return new(state.Name, status, isUp ? state.Running : 0, state.Slots, state.Platform, state.Version, state.Address, runner.SeenAt)
        {
            Cpus = state.TotalCpus,
            Memory = state.TotalMemory,
        };
    }
}
