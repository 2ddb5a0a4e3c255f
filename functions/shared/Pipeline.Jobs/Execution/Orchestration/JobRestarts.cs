namespace Pipeline.Jobs;

/// <summary>The restarts of a job after an <see cref="InstanceShutdown"/>, as its input carries them.</summary>
/// <param name="Count">How many there were.</param>
/// <param name="IsStep">Whether it is up to the job's workflow to restart it.</param>
internal sealed record JobRestarts(int Count, bool IsStep)
{
    public const int Max = 3;

    /// <summary>The error of an orchestration that is not restarted.</summary>
    public static JobError Stopped { get; } = new(
        "The instance that ran the job's orchestration was stopped.",
        Advice: "Check whether the job has written its output before you submit it again.")
    {
        Code = ErrorCodes.TaskFailed,
    };

    public static string Describe(string what, int count) =>
        $"{what} was restarted {(count == 1 ? "once" : $"{count} times")}, because its instance was stopped.";

    /// <summary>A job that says how often it was restarted.</summary>
    public JobView ShowOn(JobView job)
    {
        if (Count == 0) return job;
        var note = Describe("The job", Count);
        if (job.Output is { } output) return job with { Output = output with { Warnings = [note, .. output.Warnings ?? []] } };
        if (job.Error is { } error) return job with { Error = error with { Advice = $"{note} {error.Advice}".TrimEnd() } };
        var progress = job.Progress ?? new JobProgress("restarting");
        return job with { Progress = progress with { Note = $"{note} {progress.Note}".TrimEnd() } };
    }
}
