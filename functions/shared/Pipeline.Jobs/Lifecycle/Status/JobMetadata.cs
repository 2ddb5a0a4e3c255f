using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Reads a job from what the task hub stores of its orchestration.</summary>
internal static class JobMetadata
{
    public static DateTimeOffset SubmittedAt(OrchestrationMetadata metadata) =>
        metadata.ReadInputAs<JobInput>()?.SubmittedAt is { } at && at < metadata.CreatedAt ? at : metadata.CreatedAt;

    /// <summary>The custom status; null before the orchestration has set one.</summary>
    public static JobState? StateOf(OrchestrationMetadata metadata) =>
        metadata.SerializedCustomStatus is null or "null" ? null : metadata.ReadCustomStatusAs<JobState>();

    /// <summary>The job, without what only storage and the queue know of it.</summary>
    public static JobView ViewOf(OrchestrationMetadata metadata, string kind, JobInput? input, JobState? state, InlineOutcome? ended = null)
    {
        var status = StatusOf(metadata.RuntimeStatus);
        if (ended is not null) (state, status) = (ended.State, ended.Output is null ? JobStatus.Failed : JobStatus.Completed);
        if (status == JobStatus.Failed && state?.Error is { IsCancellation: true }) status = JobStatus.Canceled;
        var output = status == JobStatus.Completed ? ended?.Output ?? metadata.ReadOutputAs<JobOutput>() : null;
        if (output is not null && input?.Warnings is { } warnings)
            output = output with { Warnings = [.. warnings.Union(output.Warnings ?? [])] };
        var error = status == JobStatus.Failed ? state?.Error ?? ErrorOf(metadata) : null;
        return new JobView(
            metadata.InstanceId, kind, input?.Name ?? "", status, SubmittedAt(metadata), state?.EndedAt ?? metadata.LastUpdatedAt,
            state?.Progress, output, error, state?.Tasks)
        {
            Owner = input?.Owner?.Name,
            Title = input?.Title,
        };
    }

    private static JobError ErrorOf(OrchestrationMetadata metadata) =>
        new(metadata.FailureDetails?.ErrorMessage ?? metadata.SerializedOutput ?? "The job failed without a message.");

    private static JobStatus StatusOf(OrchestrationRuntimeStatus status) => status switch
    {
        OrchestrationRuntimeStatus.Pending => JobStatus.Pending,
        OrchestrationRuntimeStatus.Suspended => JobStatus.Suspended,
        OrchestrationRuntimeStatus.Completed => JobStatus.Completed,
        OrchestrationRuntimeStatus.Failed => JobStatus.Failed,
        OrchestrationRuntimeStatus.Terminated => JobStatus.Canceled,
        _ => JobStatus.Running,
    };
}
