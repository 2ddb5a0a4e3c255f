using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Jobs;

/// <summary>The orchestration's side of a job that runs in its request.</summary>
public sealed class InlineActivities(JobService jobs)
{
    /// <summary>Waits until the request has ended the job, or has handed it over.</summary>
    [Function(nameof(AwaitInlineRun))]
    public Task<InlineOutcome> AwaitInlineRun([ActivityTrigger] JobRun run, CancellationToken cancellationToken) =>
        jobs.Inline.AwaitAsync(run, cancellationToken);
}
