namespace Pipeline.Jobs;

/// <summary>Does the work of <see cref="InlineRuns"/> for a kind of job.</summary>
internal interface IInlineRunner
{
    /// <summary>Whether the job of a validated spec is small enough.</summary>
    bool Accepts(JobSpec spec);

    /// <summary>Runs a job as its orchestration would.</summary>
    /// <param name="run">The run.</param>
    /// <param name="scheduled">Ends when the task hub has the job. Nothing may be committed before that.</param>
    /// <param name="ct">Cancels the attempt.</param>
    /// <returns>Null if the orchestration must do the rest.</returns>
    Task<InlineOutcome?> RunAsync(JobRun run, Task scheduled, CancellationToken ct);
}
