using System.Text.Json;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Storage;
using static Microsoft.DurableTask.Client.OrchestrationRuntimeStatus;

namespace Pipeline.Jobs;

/// <summary>
/// Restarts a job under its id after an <see cref="InstanceShutdown"/>. Whoever reads the job first does so, at the latest the timer that
/// samples failures. Two that race start the same input. The task hub's rewind would not do: it cannot replay the timers of retries.
/// </summary>
internal sealed class JobRecovery(IEnumerable<IJobKind> kinds, IObjectStore store, TimeProvider time)
{
    // Nobody expects a job to write that has not run for longer.
    private static readonly TimeSpan s_maxAge = TimeSpan.FromDays(1);

    private static readonly string[] s_unlessFailed = [$"{Pending}", $"{Running}", $"{Suspended}", $"{Completed}", $"{Terminated}"];

    /// <summary>Restarts a job that is due for it, unless it is a step. Returns the instance as it is then.</summary>
    public async Task<OrchestrationMetadata> RestartIfDueAsync(DurableTaskClient client, OrchestrationMetadata job, CancellationToken ct)
    {
        if (job.RuntimeStatus == Failed && kinds.Of(job) is { } kind)
            await JobUpgrade.CleanUpAsync(client, job, kind, store.Innermost(), time, ct);
        if (await NextInputAsync(job, ct) is not { Restarts.IsStep: false } input) return job;
        try
        {
            await TerminateChunksAsync(client, input, ct);
            var options = new StartOrchestrationOptions(job.InstanceId) { DedupeStatuses = s_unlessFailed };
            await client.ScheduleNewOrchestrationInstanceAsync(job.Name, input, options, ct);
        }
        catch (Exception) when (!ct.IsCancellationRequested)
        {
            // Another reader was first, or the next one tries again. Each task hub has its own exceptions.
        }

        return await client.GetInstanceAsync(job.InstanceId, getInputsAndOutputs: true, ct) ?? job;
    }

    /// <summary>Corrects the view of a job that the task hub has as failed, if a shutdown is the cause.</summary>
    public async Task<JobView> ExplainAsync(JobView view, OrchestrationMetadata job, CancellationToken ct)
    {
        if (!InstanceShutdown.Caused(job)) return view;
        if (await NextInputAsync(job, ct) is not null)
            return view with { Status = JobStatus.Running, Error = null, Progress = new JobProgress("restarting") };
        return await JobCancellation.IsMarkedAsync(store, view.Id, ct)
            ? view with { Status = JobStatus.Canceled, Error = null }
            : view with { Error = JobRestarts.Stopped };
    }

    /// <summary>The input to restart a job with; null if it is not to be restarted.</summary>
    public async Task<JobInput?> NextInputAsync(OrchestrationMetadata job, CancellationToken ct)
    {
        if (job.RuntimeStatus != Failed || kinds.Of(job) is not { } kind || !InstanceShutdown.Caused(job)) return null;
        // This also drops the state of a continued history, whose checkpoints may have been deleted since.
        if (job.ReadInputAs<JobInput>() is not { RunSeed: { } seed, Restarts: { Count: < JobRestarts.Max } restarts } input) return null;
        if (input.Id != job.InstanceId || time.GetUtcNow() - job.LastUpdatedAt > s_maxAge) return null;
        if (await JobCancellation.IsMarkedAsync(store, input.Id, ct)) return null;

        var sameRun = input with { Kind = kind.Kind, Restarts = restarts with { Count = restarts.Count + 1 } };
        var newRun = sameRun with { RunSeed = $"{seed}+" };
        return kind.Kind switch
        {
            // A run commits once, however often its tasks are repeated.
            "batch" or "scoring" or "command" or "subject" or "totals" or WorkflowSpec.Kind => sameRun,
            // It resumes: a new run would add the rows again that its table has so far.
            "grid" when await HasOutputAsync(input.Id, ct) => sameRun,
            // These append to no table, and delete their working files as they go.
            "training" or "evaluation" or "simulation" or "grid" => newRun,
            // It takes the files that still wait. After a commit those are later ones, which must not replace the table again.
            "import" when !await ReplacesAsync(input.Id, ct) => newRun,
            _ => null,
        };
    }

    /// <summary>Ends the sub-orchestrations of a run, which outlive their failed parent and would write after the job's end.</summary>
    public static async Task TerminateChunksAsync(DurableTaskClient client, JobInput next, CancellationToken ct)
    {
        var prefix = $"{next.Id}-{JobOrchestration.RunOf(next.RunSeed!, next.Id)}-";
        var query = new OrchestrationQuery(Statuses: [Pending, Running], InstanceIdPrefix: prefix);
        await foreach (var chunk in client.GetAllInstancesAsync(query).WithCancellation(ct))
        {
            // Another reader may have restarted the job already.
            if (!chunk.InstanceId.EndsWith(ChunkSuffix(next.Restarts?.Count), StringComparison.Ordinal))
                await client.TerminateInstanceAsync(chunk.InstanceId, "restarted", ct);
        }
    }

    /// <summary>What sets the ids of a restarted job's sub-orchestrations apart from earlier ones.</summary>
    public static string ChunkSuffix(int? restarts) => restarts > 0 ? $"-r{restarts}" : "";

    private async Task<bool> ReplacesAsync(string id, CancellationToken ct) =>
        await store.TryReadAllAsync(JobFiles.Container, JobFiles.Spec(id), ct) is not { } spec
        || (JobSpec.Parse(spec, null).Document.TryGetProperty("replace", out var replace)
            && replace.ValueKind == JsonValueKind.True);

    private async Task<bool> HasOutputAsync(string id, CancellationToken ct) =>
        await store.TryReadAllAsync(JobFiles.Container, JobFiles.Spec(id), ct) is { } spec
        && JobSpec.Parse(spec, null).Document.TryGetProperty("output", out var output) && output.ValueKind != JsonValueKind.Null;
}
