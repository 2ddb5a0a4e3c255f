using Pipeline.Grid.Assimilation;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>What one shard tells of a job.</summary>
internal sealed record ShardView(JobRow Job, Tally Tally, DateTimeOffset Now)
{
    /// <summary>The host and deadline that the job waits for, once all units have been sent.</summary>
    public string? Awaited { get; init; }

    /// <summary>Whether an output table is due its next part. Failed units alone start none: a result's files have no gaps.</summary>
    public bool IsCommitDue { get; init; }

    public IReadOnlyList<int> Validate { get; init; } = [];

    public IReadOnlyList<int> Ready { get; init; } = [];

    public int LiveUnits { get; init; }

    public DateTimeOffset? NextDeadline { get; init; }

    public string? Standstill { get; init; }

    /// <inheritdoc cref="Trial.IsActive"/>
    public bool IsTrialActive { get; init; }

    /// <summary>Why results fail, in a host's words; null if none has.</summary>
    public string? Error { get; init; }

    /// <summary>Whether the ended jobs must be reviewed for a host that was caught.</summary>
    public bool IsReviewDue { get; init; }

    /// <returns>Null where the job is not open.</returns>
    public static ShardView? Of(GridTransaction transaction, JobRun run, Dispatcher dispatcher)
    {
        if (JobCommands.Find(transaction, run.JobId, run.Run) is not { } job)
            return null;
        var (state, now, isInTrial) = (transaction.State, transaction.Now, job.ReleasedUnits is not null);
        var view = new ShardView(job, state.TallyOf(job), now)
        {
            IsTrialActive = isInTrial && Trial.IsActive(state, job, now),
            Error = isInTrial ? Trial.Reason(state, job) : job.LastError,
            IsReviewDue = state.Index.AwaitingReview.Count > 0,
        };
        return state.Index.Job(run.JobId) is not { } index ? view : view with
        {
            Validate = [.. index.WithFreshResults.Where(number =>
                state.Units.Find(new UnitKey(run.JobId, number))!.AwaitsValidation(job.Setup.Policy.MinQuorum))],
            Ready = [.. index.AwaitingAssimilation],
            LiveUnits = index.Units.Count,
            NextDeadline = index.Deadlines.Count == 0 ? null : index.Deadlines.Min.At,
            Standstill = Scheduling.Standstill.Reason(state, job, dispatcher, now),
            Awaited = Stragglers.Awaited(state, job),
            IsCommitDue = now - job.AssimilatedAt >= OutputTable.CommitInterval && Validated(transaction, run.JobId).Units.Count > 0,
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
