using System.Diagnostics;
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
        var watch = Stopwatch.StartNew();
        using var lease = await sessions.LeaseAsync(plan, ct);
        using var folder = TaskFolder.Create();
        using var session = sessions.Open(plan, folder, lease);
        var input = new TaskInput(session, folder) { UsesCache = isJustResolved };
        await inputs.AddAsync(input, plan, run, plan.FinalInputs, ct);
        var fetchMs = watch.ElapsedMilliseconds;
        session.Confine(path);
        var written = await session.WriteAsync(plan.FinalSql, plan.Stored(), path, plan.Compression, [], ct);
        await inputs.EnsureUnchangedAsync(input, ct);
        return input.Report with
        {
            Rows = written.Sum(file => file.Rows),
            FetchMs = fetchMs,
            QueryMs = watch.ElapsedMilliseconds - fetchMs,
            Warnings = warnings.All,
        };
    }
}
