using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;

namespace Pipeline.Jobs;

/// <summary>Stands for a job of a schedule or the inbox that could not start, so that it is listed and can be restarted.</summary>
public static class RejectedJobOrchestrator
{
    internal const string Name = "RejectedJob";

    /// <summary>The task that such a job's error names.</summary>
    internal const string TaskName = "admission";

    /// <summary>Fails with the reason.</summary>
    [Function(Name)]
    public static Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job) =>
        Task.FromException<JobOutput>(context.Fail(new JobProgress(TaskName), job.Rejection!));
}
