using System.Text.Json;
using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Replaces the errors of failed jobs that quote an erased value. Durable Functions cannot change a finished orchestration, so the
/// redacted error is stored with the job and shown instead.</summary>
internal static class ErasedErrors
{
    /// <summary>The redacted error, in <see cref="JobFiles.Container"/>.</summary>
    public static string PathOf(string jobId) => $"{jobId}/erased-error.json";

    /// <summary>Redacts the errors of all failed jobs.</summary>
    public static async Task EraseAsync(
        JobService jobs, IObjectStore store, DurableTaskClient client, DataSubject subject, CancellationToken ct)
    {
        var query = new OrchestrationQuery(Statuses: [OrchestrationRuntimeStatus.Failed], PageSize: 1000, FetchInputsAndOutputs: true);
        await foreach (var instance in client.GetAllInstancesAsync(query).WithCancellation(ct))
        {
            if (await jobs.ViewAsync(instance, ct) is not { Error: { } original } job
                || !SubjectText.Names($"{original.Message} {original.Blob}", subject))
                continue;
            // Another person may have been erased from it before.
            var error = (await ShowAsync(store, job, ct)).Error!;
            error = error with { Message = subject.Redact(error.Message), Blob = error.Blob is null ? null : subject.Redact(error.Blob) };
            using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(new Erased(job.CreatedAt, error), StoredJson.Options));
            await store.Innermost().WriteAsync(JobFiles.Container, PathOf(job.Id), json, WriteCondition.None, ct);
        }
    }

    /// <summary>A job with its redacted error, if it has one. No policy applies, as none does to the error in the task hub.</summary>
    public static async Task<JobView> ShowAsync(IObjectStore store, JobView job, CancellationToken ct) =>
        job.Error is not null
        && await store.Innermost().FindJsonAsync<Erased>(JobFiles.Container, PathOf(job.Id), StoredJson.Options, ct) is var (erased, _)
        && erased.CreatedAt == job.CreatedAt
            ? job with { Error = erased.Error } : job;

    // The time distinguishes the job from a later one with its id.
    private sealed record Erased(DateTimeOffset CreatedAt, JobError Error);
}
