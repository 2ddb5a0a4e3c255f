using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs a query as one task while its job is planned, where <see cref="OneTaskCost"/> expects stages to take longer.</summary>
/// <remarks>
/// Sizes say little about a query's work and memory, so the attempt has a time limit. After that, or after any error, the job is planned
/// as if there had been no attempt, and its tasks have the usual retries and messages.
/// </remarks>
internal sealed class OneTaskAttempt(IObjectStore store, BatchInputs inputs, TaskSessions sessions, TimeProvider time)
{
    /// <param name="plan">A plan with an <see cref="BatchPlan.AttemptLimit"/>.</param>
    /// <param name="run">The job.</param>
    /// <param name="isJustResolved">See <see cref="TaskInput.UsesCache"/>.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <returns>Null if the query takes too long, fails or is cancelled.</returns>
    public async Task<AttemptResult?> TryRunAsync(BatchPlan plan, JobRun run, bool isJustResolved, CancellationToken ct)
    {
        await using var cancellation = JobCancellation.Watch(store, run.JobId, time, ct);
        using var timeout = new CancellationTokenSource(plan.AttemptLimit!.Value, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation.Token);
        TaskFolder? folder = null;
        try
        {
            folder = TaskFolder.Create();
            return new AttemptResult(folder, await RunAsync(plan, run, AttemptResult.PathIn(folder), isJustResolved, either.Token));
        }
        catch (Exception)
        {
            folder?.Dispose();
            ct.ThrowIfCancellationRequested();
            return null;
        }
    }

    private async Task<TaskReport> RunAsync(BatchPlan plan, JobRun run, string path, bool isJustResolved, CancellationToken ct)
    {
        var warnings = ReadWarnings.Collect();
        using var lease = await sessions.LeaseAsync(plan, ct);
        var query = new EagerQuery(plan, run, plan.Stored(), plan.Compression, isJustResolved);
        return await query.WriteAsync(path, inputs, sessions, lease, ct) with { Warnings = warnings.All };
    }
}
