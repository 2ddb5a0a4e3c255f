using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Tells a workflow what has become of a step's job, after a shutdown has cut the link between the two.</summary>
public sealed class StepRecoveryActivities(JobService jobs, IObjectStore store, TimeProvider time)
{
    // A sub-orchestration is listed only from its first turn, and its start may be in a queue of the stopped instance.
    private static readonly TimeSpan s_maxStartDelay = TimeSpan.FromMinutes(2);

    /// <summary>Reads a step's job. If that is to be restarted, it also ends the job's sub-orchestrations.</summary>
    [Function(nameof(InspectStep))]
    public async Task<StepInspection> InspectStep(
        [ActivityTrigger] string jobId, [DurableClient] DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (await client.GetInstanceAsync(jobId, getInputsAndOutputs: true, cancellationToken) is not { } instance)
        {
            var admitted = await store.FindAsync(JobFiles.Container, JobFiles.Spec(jobId), cancellationToken);
            return new StepInspection(time.GetUtcNow() - admitted?.LastModified < s_maxStartDelay ? JobStatus.Pending : null);
        }

        if (await jobs.Recovery.NextInputAsync(instance, cancellationToken) is { } input)
        {
            await JobRecovery.TerminateChunksAsync(client, input, cancellationToken);
            return new StepInspection(JobStatus.Failed, Restart: new StepRestart(instance.Name, input));
        }

        var job = await jobs.ViewAsync(instance, cancellationToken);
        return new StepInspection(job?.Status, job?.Output, job?.Error, job?.UpdatedAt - job?.CreatedAt ?? TimeSpan.Zero);
    }
}

/// <summary>A step's job as the task hub has it.</summary>
/// <param name="Status">Its status; null if it was never started.</param>
/// <param name="Output">Its output, if it has completed.</param>
/// <param name="Error">Its error, if it has failed for good.</param>
/// <param name="Duration">How long it has run.</param>
/// <param name="Restart">How to restart it, if that is due.</param>
public sealed record StepInspection(
    JobStatus? Status, JobOutput? Output = null, JobError? Error = null, TimeSpan Duration = default, StepRestart? Restart = null);

/// <summary>How to restart a step's job.</summary>
/// <param name="Orchestrator">The orchestrator of its kind.</param>
/// <param name="Input">Its input.</param>
public sealed record StepRestart(string Orchestrator, JobInput Input);
