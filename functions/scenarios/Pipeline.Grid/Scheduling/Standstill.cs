using Pipeline.Grid.Browsers;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Scheduling;

/// <summary>Tells why nobody is at work on a job that has work to hand out, so that nobody waits for ever without a reason.</summary>
internal static class Standstill
{
    // A host's sign of life is recorded every ten minutes.
    private static readonly TimeSpan Lately = TimeSpan.FromMinutes(20);

    /// <summary>Whether every unit that waits for a host was with some volunteer before, and no host has one: only others can go on.</summary>
    public static bool NeedsOthers(JobIndex index, JobRow job) =>
        index.Live.InProgress == 0 && index.FirstFresh(job) is null && index.Unsent.Any(queue => queue.Begun.Count > 0);

    /// <summary>The reason, with what to do about it; null where there is none, or only a moment's.</summary>
    public static string? Reason(GridState state, JobRow job, Dispatcher dispatcher, DateTimeOffset now)
    {
        if (state.Index.Job(job.Setup.JobId) is not { Live: { InProgress: 0, Unsent: > 0 } } index)
            return null;
        var hosts = state.Hosts.Rows.Where(host => !host.Banned && now - host.LastContactAt <= Lately).ToList();
        if (NeedsOthers(index, job))
        {
            var begun = state.Units.Find(new UnitKey(job.Setup.JobId, index.Unsent.First(queue => queue.Begun.Count > 0).Begun.Min))!;
            return Quota(hosts.Where(host => !begun.HasResultOf(host.Key.VolunteerId))) ?? Others(job, index, begun);
        }

        if (index.FirstFresh(job) is not { } fresh)
            return null;
        if (hosts.Count == 0)
            return "no volunteers are connected: start one with 'pipeline volunteer'";
        if (!job.Setup.RunsInBrowsers && hosts.TrueForAll(host => BrowserRules.IsBrowser(host.Facts)))
            return "only browsers are connected, and they cannot run this job (its plan says why): start 'pipeline volunteer'";
        if (Quota(hosts) is { } quota)
            return quota;
        var unit = state.Units.Find(new UnitKey(job.Setup.JobId, fresh))!;
        if (hosts.Max(host => host.Facts.MemoryBytes) is var memory && memory < unit.Setup.MemoryBytes)
            return $"a work unit needs {ByteSize.Format(unit.Setup.MemoryBytes)} of memory, but the hosts have at most {ByteSize.Format(memory)}: make the units smaller, or adjust memoryBound";
        if (hosts.Max(host => host.Facts.DiskBytes) is var disk && disk < unit.Setup.DiskBytes)
            return $"a work unit needs {ByteSize.Format(unit.Setup.DiskBytes)} of disk, but the hosts have at most {ByteSize.Format(disk)}: make the units smaller, or adjust diskBound";
        return hosts.TrueForAll(host => Dispatcher.Seconds(unit.Setup.Flops, host, job.Setup.Application) > job.Setup.Policy.DelayBound.TotalSeconds)
            ? "no host is fast enough to finish a work unit before its deadline: make the units smaller, or raise delayBound"
            : null;

        string? Quota(IEnumerable<HostRow> candidates)
        {
            var suitable = candidates.Where(host => dispatcher.Suits(host, job)).ToList();
            if (suitable.Count == 0 || suitable.Exists(host => dispatcher.HasQuota(host, job, now)))
                return null;
            return $"the daily quota holds work back from {suitable.Count:N0} {(suitable.Count == 1 ? "host" : "hosts")} until midnight "
                + "UTC: readmit hosts to restore a quota that failures have lowered, or raise PipelineGridDailyResults";
        }
    }

    private static string Others(JobRow job, JobIndex index, WorkUnit first)
    {
        var (quorum, units) = (job.Setup.Policy.MinQuorum, index.Unsent.Sum(queue => queue.Begun.Count));
        var had = first.Results.Select(result => result.VolunteerId).OfType<string>().Distinct(StringComparer.Ordinal).Count();
        var what = $"{units:N0} {(units == 1 ? "unit is waiting" : "units are waiting")} for another volunteer";
        return first.Replicated && had < quorum
            ? $"{what}: {quorum} different ones must agree, but only {had} {(had == 1 ? "has" : "have")} joined. "
                + $"Start more (run --volunteers {quorum}, or pipeline volunteer), or set minQuorum to {had}"
            : $"{what}: the {had} who received {(units == 1 ? "it" : "them")} timed out, failed or disagreed. Start one more with 'pipeline volunteer'";
    }
}
