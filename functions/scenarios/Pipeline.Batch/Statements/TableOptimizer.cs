using System.Diagnostics;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs OPTIMIZE: the steps of a compaction, as the tasks of a job.</summary>
internal sealed class TableOptimizer(DatasetCatalog datasets, TableCommitter tables, Compaction steps, CompactionOptions options)
{
    private const string PlanName = "compaction";

    private readonly JobPlans _plans = new(datasets.Store);

    /// <summary>The number of tasks of a stage. The first call chooses the files.</summary>
    public async Task<int> LayOutAsync(BatchPlan plan, BatchTaskRef stage, CancellationToken ct)
    {
        var command = plan.Statement!.Command!;
        if (stage.Stage == 0)
        {
            var scope = !command.Sorts ? SortScope.None : command.Statement.IsFull ? SortScope.All : SortScope.Unsorted;
            var table = await tables.FindAsync(DatasetOf(plan), ct);
            var all = options with { MinFiles = 2, MaxTargets = int.MaxValue };
            await _plans.WriteAsync(
                stage.JobRun, await CompactionPlanner.PlanAsync(datasets, table, stage.Run, all, scope, ct), ct, PlanName);
        }

        var compaction = await ReadAsync(stage.JobRun, ct);
        return plan.StageOf(stage) is SortRunsStage ? compaction.Runs.Count : compaction.Files.Count;
    }

    /// <exception cref="WriteConflictException">Another writer has changed its files.</exception>
    public async Task<TaskReport> RunTaskAsync(BatchPlan plan, BatchTaskRef task, CancellationToken ct)
    {
        var (watch, dataset, compaction) = (Stopwatch.StartNew(), DatasetOf(plan), await ReadAsync(task.JobRun, ct));
        var file = await (plan.StageOf(task) is SortRunsStage ? steps.WriteRunAsync(dataset, compaction, task.Index, ct)
            : steps.WriteAsync(dataset, compaction, task.Index, ct));
        if (file is null)
            return await steps.IsCommittedAsync(dataset, compaction, ct) ? new TaskReport() : throw new WriteConflictException(dataset);
        // An attempt that this one has overtaken looks for it.
        await datasets.Store.WriteAsync(JobFiles.Container, BatchFiles.Added(task), new MemoryStream([.. "[]"u8]), WriteCondition.None, ct);
        var rows = (await datasets.Footers.ReadAsync(file, ct)).Rows;
        return new TaskReport(Rows: rows, Bytes: file.Length, QueryMs: watch.ElapsedMilliseconds);
    }

    /// <exception cref="WriteConflictException">Another writer has changed its files.</exception>
    public async Task<StatementResult> CommitAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var (dataset, compaction) = (DatasetOf(plan), await ReadAsync(run, ct));
        if (compaction.Files.Count > 0 && !await steps.CommitAsync(dataset, compaction, ct)) throw new WriteConflictException(dataset);
        CommitTracker.MarkCommitted();
        var table = await tables.FindLogAsync(dataset, ct);
        var added = compaction.Files.Count(path => table?.Files.ContainsKey((DeltaPath.FromObject(dataset, path), null)) == true);
        var removed = compaction.Targets.Sum(target => target.Sources.Count) + compaction.Sorts.Sum(sort => sort.Sources.Count);
        return new StatementResult(added, 0, removed, table?.Version);
    }

    /// <summary>Deletes what a job that failed or was cancelled has written to the dataset.</summary>
    public async Task AbandonAsync(string dataset, string jobId, bool mayStillRun, CancellationToken ct)
    {
        await foreach (var file in datasets.Store.ListAsync(JobFiles.Container, $"{jobId}/", ct))
        {
            if (file.Path.Split('/') is [_, var run, $"{PlanName}.json"])
                await steps.AbandonAsync(dataset, await ReadAsync(new JobRun(jobId, run), ct), mayStillRun, ct);
        }
    }

    private static string DatasetOf(BatchPlan plan) => plan.Statement!.Command!.Statement.Target;

    private Task<CompactionPlan> ReadAsync(JobRun run, CancellationToken ct) => _plans.ReadAsync<CompactionPlan>(run, ct, PlanName);
}
