using Pipeline.Grid.State;

namespace Pipeline.Grid.Scheduling;

/// <summary>
/// When a job on several instances takes its next step. A step takes a dozen storage requests whatever it finds, and while hosts have other
/// work, nothing waits for the validator. The job then takes a step in each interval, and not one for each report.
/// </summary>
internal static class StepPace
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private const int UnitsWorthAStep = 256;

    /// <summary>Whether so many units with new results can wait for the interval.</summary>
    public static bool CanWait(JobRow job, Tally tally, int units) =>
        job.ReleasedUnits is null && tally.Unsent > 0 && units < UnitsWorthAStep;

    /// <summary>Whether a report must wake its job.</summary>
    public static bool IsUrgent(GridState state, string jobId) =>
        state.Index.Job(jobId) is not { } index || !CanWait(state.Jobs.Find(jobId)!, index.Live, index.WithFreshResults.Count);
}
