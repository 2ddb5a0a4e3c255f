using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Jobs;

namespace Pipeline.Grid.Scheduling;

/// <summary>A job sends only its first units until one is valid, so that a wrong program or spec wastes little of anybody's time.</summary>
internal static class Trial
{
    public const int DefaultUnits = 10;

    // The hosts of the first units may have left, and the job must not wait for their deadlines.
    private static readonly TimeSpan s_maxSilence = TimeSpan.FromMinutes(10);

    /// <summary>Whether the released units of a shard still promise an outcome.</summary>
    public static bool IsActive(GridState state, JobRow job, DateTimeOffset now) =>
        Released(state, job).Any(unit => unit.AwaitsValidation(job.Setup.Policy.MinQuorum) || unit.Results.Any(result =>
            result.State == ServerState.Unsent || (result.State == ServerState.InProgress && now - result.SentAt < s_maxSilence)));

    /// <summary>Why the released units of a shard fail; null if no host has said.</summary>
    public static string? Reason(GridState state, JobRow job) => Failures.Commonest(Released(state, job)) ?? job.LastError;

    /// <summary>The error of a job whose trial has failed; null if it goes on. A spec with a limit of failures decides by that.</summary>
    public static JobError? Failure(JobRow job, GridShape shape, Tally tally, string? reason)
    {
        if (shape.MaxFailedUnits is not null || tally.Done > 0 || tally.Failed < job.Setup.TrialUnits || shape.Units <= job.ReleasedUnits)
            return null;
        var cause = reason is null ? "Their hosts disagreed, or did not respond." : $"One failed with: {Failures.Printable(reason)}";
        return new JobError(
            $"The first {tally.Failed:N0} of {shape.Units:N0} work units failed, so the rest were not sent. {cause}", "compute",
            Advice: "Fix the program or the spec, and submit it again. If the first units are expected to fail, set maxFailedUnits.");
    }

    /// <summary>Releases the units below a number, or all for null. It never holds back what was released.</summary>
    public static bool Release(GridTransaction transaction, JobRun run, int? count)
    {
        if (JobCommands.Find(transaction, run.JobId, run.Run) is not { ReleasedUnits: { } released } || count <= released)
            return false;
        transaction.Emit(new UnitsReleased(run.JobId, count));
        return true;
    }

    private static IEnumerable<WorkUnit> Released(GridState state, JobRow job) => (state.Index.Job(job.Setup.JobId)?.Units ?? [])
        .TakeWhile(job.IsReleased).Select(number => state.Units.Find(new UnitKey(job.Setup.JobId, number))!);
}
