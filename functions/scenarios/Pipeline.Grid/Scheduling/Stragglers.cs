using System.Globalization;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Scheduling;

/// <summary>The end of a job, when it waits only for results in progress. Overdue ones get a backup, so that a lost host does not hold
/// the job up until its deadline.</summary>
internal static class Stragglers
{
    // A unit may simply be long, so it must not go to every idle host.
    private const int MaxBackups = 2;

    private static readonly TimeSpan MinAge = TimeSpan.FromMinutes(1);

    /// <summary>The units that need a backup, oldest first.</summary>
    public static IEnumerable<WorkUnit> Overdue(GridState state, JobRow job, DateTimeOffset now)
    {
        var (policy, sentBefore) = (job.Setup.Policy, now - OverdueAfter(job));
        return InProgress(state, job).TakeWhile(open => open.Result.SentAt <= sentBefore).Select(open => open.Unit).Where(NeedsBackup);

        bool NeedsBackup(WorkUnit unit)
        {
            // One result of maxTotalResults stays free, to replace a failure.
            if (unit.Count(ServerState.Unsent) > 0 || unit.Results.Length + 1 >= policy.MaxTotalResults)
                return false;
            var inconclusive = unit.Results.Count(result => result.IsSuccess && result.Validate == ValidateState.Inconclusive);
            var missing = Math.Max(unit.QuorumOf(policy.MinQuorum), inconclusive + 1) - unit.Results.Count(result => result.IsCandidate);
            return unit.Results.Count(result => result.State == ServerState.InProgress && result.SentAt > sentBefore) < missing
                && unit.Count(ServerState.InProgress) < missing + MaxBackups;
        }
    }

    /// <summary>The oldest result that the job waits for; null while some unit has not been sent at all.</summary>
    public static string? Awaited(GridState state, JobRow job)
    {
        if (state.Index.Job(job.Setup.JobId) is not { } index || index.FirstFresh(job) is not null)
            return null;
        return InProgress(state, job).Select(open => string.Create(CultureInfo.InvariantCulture,
            $"waiting for host {open.Result.HostId} (unit {open.Unit.Setup.Name}, deadline {open.Result.Deadline.UtcDateTime:u})"))
            .FirstOrDefault();
    }

    // Twice the job's mean turnaround; before its first result, a tenth of the time to the deadline.
    private static TimeSpan OverdueAfter(JobRow job)
    {
        var age = job.Reported > 0 ? TimeSpan.FromSeconds(2 * job.TurnaroundSeconds / job.Reported) : job.Setup.Policy.DelayBound / 10;
        return age > MinAge ? age : MinAge;
    }

    // A job has one delayBound, so the order of deadlines is the order of sending.
    private static IEnumerable<(WorkUnit Unit, UnitResult Result)> InProgress(GridState state, JobRow job) =>
        from due in state.Index.Job(job.Setup.JobId)?.Deadlines ?? []
        let unit = state.Units.Find(new UnitKey(job.Setup.JobId, due.Unit))!
        where !unit.IsOver
        select (unit, unit.Results[due.Ordinal]);
}
