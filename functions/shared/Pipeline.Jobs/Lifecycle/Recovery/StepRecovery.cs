using Microsoft.DurableTask;

namespace Pipeline.Jobs;

/// <summary>How a workflow's orchestration follows a step's job that no longer reports to it.</summary>
internal static class StepRecovery
{
    private const double MaxPauseSeconds = 300;

    /// <summary>Whether the job exists, once a start that may be under way has had its time.</summary>
    public static async Task<bool> WasStartedAsync(this TaskOrchestrationContext context, string jobId) =>
        (await PollAsync(context, jobId, status => status == JobStatus.Pending)).Status is not null;

    /// <summary>Waits for the job's end, and restarts it after each shutdown.</summary>
    public static async Task<StepInspection> RunToEndAsync(this TaskOrchestrationContext context, string jobId)
    {
        for (var restarts = 0; ; restarts++)
        {
            var job = await PollAsync(context, jobId, status => status is JobStatus.Pending or JobStatus.Running or JobStatus.Suspended);
            if (job.Restart is not { } restart) return job;
            if (restarts == JobRestarts.Max) return job with { Error = JobRestarts.Stopped };
            try
            {
                await context.CallSubOrchestratorAsync(restart.Orchestrator, restart.Input, new SubOrchestrationOptions(instanceId: jobId));
            }
            catch (TaskFailedException)
            {
                // The next inspection finds the cause.
            }
        }
    }

    private static async Task<StepInspection> PollAsync(TaskOrchestrationContext context, string jobId, Func<JobStatus?, bool> waits)
    {
        for (var seconds = 1.0; ; seconds = Math.Min(seconds * 1.25, MaxPauseSeconds))
        {
            var job = await context.CallActivityAsync<StepInspection>(
                nameof(StepRecoveryActivities.InspectStep), jobId, JobOrchestration.Retries);
            if (!waits(job.Status)) return job;
            await context.CreateTimer(TimeSpan.FromSeconds(seconds), CancellationToken.None);
        }
    }
}
