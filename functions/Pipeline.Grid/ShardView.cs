using Pipeline.Grid.Assimilation;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>What one shard tells of a job.</summary>
internal sealed record ShardView(Tally Tally, IReadOnlyList<int> Validate, IReadOnlyList<int> Ready, DateTimeOffset? NextDeadline, string? Standstill = null)
{
    /// <summary>The host and deadline that the job waits for, once all units have been sent.</summary>
    public string? Awaited { get; init; }

    /// <summary>Whether an output table is due its next part. Failed units alone start none: a result's files have no gaps.</summary>
    public bool IsCommitDue { get; init; }

    /// <returns>Null where the job is not open.</returns>
    public static ShardView? Of(GridTransaction transaction, JobRun run)
    {
        if (JobCommands.Find(transaction, run.JobId, run.Run) is not { } job)
            return null;
        if (transaction.State.Index.Job(run.JobId) is not { } index)
            return new ShardView(job.Retired, [], [], null);
        var validate = index.WithFreshResults.Where(u => transaction.State.Units.Find(new UnitKey(run.JobId, u))!.AwaitsValidation(job.Setup.Policy.MinQuorum)).ToList();
        return new ShardView(transaction.State.TallyOf(job), validate, [.. index.AwaitingAssimilation], index.Deadlines.Count == 0 ? null : index.Deadlines.Min.At, Scheduling.Standstill.Reason(transaction.State, job, transaction.Now))
        {
            Awaited = Stragglers.Awaited(transaction.State, job),
            IsCommitDue = transaction.Now - job.AssimilatedAt >= OutputTable.CommitInterval
                && Validated(transaction, run.JobId).Units.Count > 0,
        };
    }

    /// <summary>The units of a task that still await the validator, each with the ordinals of results of suspect hosts.</summary>
    public static IReadOnlyList<(JobRow Job, WorkUnit Unit, IReadOnlySet<int> Suspects)> ToValidate(GridTransaction transaction, GridUnits task)
    {
        if (JobCommands.Find(transaction, task.Job.JobId, task.Job.Run) is not { } job)
            return [];
        var policy = job.Setup.Policy;
        return
        [
            .. task.Units.Select(u => transaction.State.Units.Find(new UnitKey(task.Job.JobId, u))).OfType<WorkUnit>().Where(u => u.AwaitsValidation(policy.MinQuorum))
                .Select(u => (job, u, (IReadOnlySet<int>)u.Results.Where(r => r.IsCandidate && Reliability.IsSuspect(policy, transaction.State.Hosts.Find(r.HostId!)!.Version(job.Setup.Application))).Select(r => r.Ordinal).ToHashSet())),
        ];
    }

    /// <summary>A job's open run, and its validated units that wait for their part.</summary>
    public static (JobRow? Job, List<WorkUnit> Units) Validated(GridTransaction transaction, string jobId)
    {
        var state = transaction.State;
        var waiting = state.Index.Job(jobId)?.AwaitingAssimilation.Select(number => state.Units.Find(new UnitKey(jobId, number))!) ?? [];
        return (state.Jobs.Find(jobId), [.. waiting.Where(unit => unit.Canonical is not null)]);
    }

    public static (JobRow? Job, IReadOnlyList<WorkUnit> Units) ToAssimilate(GridTransaction transaction, GridUnits task) =>
        (JobCommands.Find(transaction, task.Job.JobId, task.Job.Run), [.. task.Units.Select(u => transaction.State.Units.Find(new UnitKey(task.Job.JobId, u))).OfType<WorkUnit>().Where(u => u.IsOver)]);
}
