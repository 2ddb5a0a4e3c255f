using Pipeline.Grid.Journaling;
using Pipeline.Grid.State;
using Pipeline.Grid.Wire;

namespace Pipeline.Grid.Scheduling;

/// <summary>The scheduler over the grid's log.</summary>
internal sealed class GridScheduler(GridShards shards, GridSettings settings, TimeProvider time) : IGridScheduler
{
    private static readonly TimeSpan Active = TimeSpan.FromDays(1);
    private static readonly TimeSpan s_leaseCheckInterval = TimeSpan.FromSeconds(1);

    public int MaxInlineResultBytes => WireChecks.MaxInlineResultBytes;

    public async Task<IReadOnlyList<Assignment>> RequestAsync(HostKey host, WorkRequest request, CancellationToken ct)
    {
        var shard = await shards.OfHostAsync(host.HostId, ct);
        var wait = TimeSpan.FromSeconds(request.WaitSeconds);
        var began = time.GetTimestamp();
        while (true)
        {
            var seen = shard.WorkArrivals;
            var assignments = await shard.Calls.RouteAsync(calls => calls.RequestAsync(host, request, ct), ct);
            if (assignments.Count > 0 || request.MaxTasks == 0)
                return assignments;
            var left = wait - time.GetElapsedTime(began);
            if (shard.Calls.SeesOtherLeases && left > s_leaseCheckInterval)
                await shard.WaitForWorkAsync(seen, s_leaseCheckInterval, ct);
            else if (!await shard.WaitForWorkAsync(seen, left, ct))
                return assignments;
        }
    }

    public async Task<bool> HasJobsAsync(HostKey host, CancellationToken ct) =>
        (await ((IGridScheduler)this).ExplainAsync(host, ct)).MayGetWork;

    Task<Idleness> IGridScheduler.ExplainAsync(HostKey host, CancellationToken ct) =>
        CallAsync(host, [], t => new Dispatcher(settings).Explain(t, host.HostId), ct);

    public Task<IReadOnlyList<ReportAnswer>> ReportAsync(HostKey host, IReadOnlyList<ResultReport> reports, CancellationToken ct) =>
        CallAsync(host, [Prerequisite.Recipients.Of(reports.Select(r => r.ResultId))], t => ReportCommand.Report(t, host, reports), ct);

    public Task<ContactAnswer> HeartbeatAsync(HostKey host, IReadOnlyList<TaskProgress> tasks, CancellationToken ct)
    {
        var held = tasks.Select(task => task.ResultId).ToHashSet();
        Prerequisite[] prerequisites = [Prerequisite.Recipients.Of(held), new Prerequisite.Reports(held)];
        return CallAsync(host, prerequisites, t => HostCommands.Heartbeat(t, host, tasks), ct);
    }

    public Task RegisterHostAsync(HostKey host, HostFacts facts, CancellationToken ct) =>
        CallAsync(host, [], t => HostCommands.Register(t, host, facts), ct);

    public Task<HostStatistics?> HostAsync(HostKey host, CancellationToken ct) => CallAsync(host, [new Prerequisite.Registration()], t =>
        t.State.Hosts.Find(host.HostId) is { } row && row.Key == host ? Figures.Of(t.State, row, settings, t.Now) : null, ct);

    public async Task<IReadOnlyList<HostStatistics>> HostsAsync(int top, CancellationToken ct)
    {
        var parts = await shards.ExecuteAsync((t, _, _) => t.State.Hosts.Rows.OrderByDescending(h => h.Credit).ThenBy(h => h.Key.HostId, StringComparer.Ordinal).Take(top).Select(h => Figures.Of(t.State, h, settings, t.Now)).ToList(), ct);
        return [.. parts.SelectMany(p => p).OrderByDescending(h => h.Credit).ThenBy(h => h.Host.HostId, StringComparer.Ordinal).Take(top)];
    }

    public async Task<bool> BanHostAsync(string hostId, bool banned, CancellationToken ct)
    {
        var shard = await shards.OfHostAsync(hostId, ct);
        var exists = await shard.ExecuteMergedAsync(t => TrustCommands.BanHost(t, hostId, banned), ct);
        if (exists && banned)
            await shard.CloseOutdatedJournalsAsync(ct);
        return exists;
    }

    Task IGridScheduler.BanVolunteerAsync(string volunteerId, bool banned, CancellationToken ct) => shards.ForEachAsync(async shard =>
    {
        await shard.ExecuteMergedAsync(t => TrustCommands.BanVolunteer(t, volunteerId, banned), ct);
        if (banned)
            await shard.CloseOutdatedJournalsAsync(ct);
    }, ct);

    public async Task<GridStatistics> StatisticsAsync(string? jobId, CancellationToken ct)
    {
        var parts = await shards.ExecuteAsync((t, _, _) => Figures.Part(t.State, jobId, t.Now - Active), ct);
        return Figures.Sum(parts);
    }

    public async Task<IReadOnlyList<LeaderboardRow>> LeaderboardAsync(int top, CancellationToken ct)
    {
        var parts = await shards.ExecuteAsync(
            (t, _, _) => t.State.Index.Volunteers.Where(volunteer => t.State.Bans.Find(volunteer.Key) is null).ToList(), ct);
        return
        [
            .. parts.SelectMany(p => p).GroupBy(v => v.Key, StringComparer.Ordinal)
                .Select(g => (Id: g.Key, Credit: g.Sum(v => v.Value.Credit), Valid: g.Sum(v => v.Value.Valid), Hosts: g.Sum(v => v.Value.Hosts)))
                .OrderByDescending(v => v.Credit).ThenBy(v => v.Id, StringComparer.Ordinal).Take(top)
                .Select((v, place) => new LeaderboardRow(place + 1, v.Id, v.Id, v.Credit / Credit.Millionths, v.Valid, v.Hosts)),
        ];
    }

    public Task<Assignment?> AssignmentAsync(HostKey host, string resultId, CancellationToken ct) =>
        CallAsync(host, [Prerequisite.Recipients.Of([resultId])], t => Open(t, host, resultId), ct);

    private async Task<T> CallAsync<T>(HostKey host, Prerequisite[] prerequisites, Func<GridTransaction, T> decide, CancellationToken ct) =>
        await (await shards.OfHostAsync(host.HostId, ct)).Calls
            .RouteAsync(calls => calls.ExecuteAsync(host, prerequisites, decide, ct), ct);

    // A result whose deadline has passed may still be handed in while its unit is undecided.
    private static Assignment? Open(GridTransaction transaction, HostKey host, string resultId) =>
        Units.ResultId.TryParse(resultId, out var id) && transaction.State.Find(id) is var (job, unit, result)
        && result.HostId == host.HostId && result.VolunteerId == host.VolunteerId && unit.Error == Units.UnitError.None
        && (result.State == Units.ServerState.InProgress || result.Outcome == Units.ResultOutcome.NoReply)
            ? Assignments.Of(job, unit, id.Ordinal, result.Deadline)
            : null;
}
