using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Ends the jobs that another release has started. Its histories and plans may mean something else to this one.</summary>
internal static class JobUpgrade
{
    private const string Stage = "upgrade";
    private const string Message = "Pipeline was upgraded while the job ran.";

    /// <summary>The first step of each job's orchestrator.</summary>
    /// <exception cref="JobFailedException">Another release has started the job.</exception>
    public static void EnsureIsOfThisRelease(this TaskOrchestrationContext context, OrchestrationInput job)
    {
        if (job.IsOfThisRelease) return;
        var advice = $"Check whether it has written its output. If not: pipeline restart {context.InstanceId}";
        var error = new JobError(Message, Stage, Advice: advice) { Code = ErrorCodes.TaskFailed };
        throw context.Fail(new JobProgress(Stage), error);
    }

    /// <summary>Stops the tasks of such a job and removes its files, as a cancellation does. Its orchestrator could call nothing.</summary>
    public static async Task CleanUpAsync(
        DurableTaskClient client, OrchestrationMetadata job, IJobKind kind, IObjectStore store, TimeProvider time, CancellationToken ct)
    {
        // The cleanup of an import may delete the only copy of its files. They are listed as not loaded instead.
        if (kind.Kind == "import" || job.ReadInputAs<JobInput>() is not { IsOfThisRelease: false }) return;
        if (JobMetadata.StateOf(job)?.Error?.Message != Message) return;
        if (await JobCancellation.IsMarkedAsync(store, job.InstanceId, ct)) return;
        await client.StartOnceAsync(nameof(JobCleanup), OrchestrationId.Of("cleanup", job.InstanceId), job.InstanceId, ct);
        await JobCancellation.MarkAsync(store, job.InstanceId, time.GetUtcNow(), ct);
    }
}
