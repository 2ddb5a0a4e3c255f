using System.Diagnostics;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs the query of a small statement while its job is planned, and writes its data files where they belong.</summary>
/// <remarks>
/// The files are recorded in the plan, which only one attempt can store. After any error, the plan is stored without them. The final task
/// then runs the query as for a large statement, with the same retries and messages.
/// </remarks>
internal sealed class SmallWriter(BatchPublisher publisher, JobPlans plans, TaskSessions sessions, TimeProvider time)
{
    public const long MaxBytes = 16 << 20;

    // What takes longer should show progress and be cancellable, as the final task is.
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly IObjectStore _store = publisher.Store;
    private readonly FirstAttempts _firstAttempts = new(publisher, plans, time);

    /// <summary>Stores a plan, with its files if it is a small write.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="run">The job.</param>
    /// <param name="relations">The job's catalog.</param>
    /// <param name="isNew">Whether the plan was just made with that, and not when the job was submitted.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <returns>The plan that holds, and what the commit needs if it is to follow at once.</returns>
    public async Task<(BatchPlan Plan, FirstAttempt? Attempt)> StoreAsync(
        BatchPlan plan, JobRun run, RelationCatalog relations, bool isNew, CancellationToken ct)
    {
        if (plan is { Stages.Count: 0, Checks: null, Target.IsQuick: true }) return await _firstAttempts.StoreAsync(plan, run, ct);
        if (plan is not { Stages.Count: 0, Score: null, Apply: null, Target: ISmallWriteTarget target, Output.Dataset: var dataset }
            || plan.Statement?.Returning is not null || target.BytesOf(plan) > MaxBytes || await relations.HasPseudonymsAsync(dataset, ct))
            return (await plans.WriteAsync(run, plan, ct), null);

        var files = new AttemptFiles(_store, publisher.Datasets.Footers, dataset);
        var written = await TryWriteAsync(target, new SmallWrite(plan, run, files, relations, UsesCache: isNew), ct);
        var (stored, attempt) = written is null
            ? (await plans.WriteAsync(run, plan, ct), null)
            : await _firstAttempts.StoreAsync(plan with { WrittenRows = written }, run, ct);
        if (attempt is not null) files.Cache();
        else if (stored.WrittenRows is not null) await files.DeleteAsync(ct);
        else if (files.HasStarted) await DeleteLeftoversAsync(dataset, run, ct);
        return (stored, attempt);
    }

    private async Task<WrittenRows?> TryWriteAsync(ISmallWriteTarget target, SmallWrite write, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        try
        {
            return await WriteAsync(target, write, either.Token);
        }
        catch (Exception) when (!ct.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<WrittenRows> WriteAsync(ISmallWriteTarget target, SmallWrite write, CancellationToken ct)
    {
        var plan = write.Plan;
        var warnings = ReadWarnings.Collect();
        using var lease = await sessions.LeaseAsync(plan, ct);
        using var folder = TaskFolder.Create();
        var path = folder.File("rows.parquet");
        var columns = DeltaTypes.StoredColumns(plan.ResultColumns);
        var report = await new EagerQuery(plan, write.Run, columns, plan.Output!.Compression, write.UsesCache)
            .WriteAsync(path, publisher.Inputs, sessions, lease, ct);
        var watch = Stopwatch.StartNew();
        var changes = await target.WriteFilesAsync(publisher, write, path, ct);
        return new WrittenRows(changes, report with { WriteMs = watch.ElapsedMilliseconds, Warnings = warnings.All });
    }

    // The stored plan has no files, so those of any attempt at a small write can never be committed.
    private async Task DeleteLeftoversAsync(string dataset, JobRun run, CancellationToken ct)
    {
        var files = _store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct).Select(file => file.Path);
        foreach (var path in await files.Where(path => BatchFiles.IsOfSmallWrite(run, path)).ToListAsync(ct))
            await DeltaFiles.DeleteAsync(_store, dataset, path, ct);
    }
}
