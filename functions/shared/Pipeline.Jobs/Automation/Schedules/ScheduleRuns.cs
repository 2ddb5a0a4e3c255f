namespace Pipeline.Jobs;

/// <summary>The latest runs of a schedule.</summary>
/// <param name="Runs">Up to 50 runs, newest first.</param>
internal sealed record ScheduleRuns(IReadOnlyList<ScheduleRunView> Runs);

/// <summary>A run of a schedule.</summary>
/// <param name="Time">The scheduled time, or when it was started by hand.</param>
/// <param name="JobId">Its job; absent if none could be started.</param>
/// <param name="Status">The job's status; absent if the job has been deleted.</param>
/// <param name="Error">Why the job failed or could not be started.</param>
/// <param name="Milliseconds">The job's duration, once it has ended.</param>
/// <param name="Summary">What its statement did.</param>
internal sealed record ScheduleRunView(
    DateTimeOffset Time, string? JobId = null, JobStatus? Status = null, string? Error = null, long? Milliseconds = null,
    string? Summary = null);
