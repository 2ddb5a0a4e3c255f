using System.Diagnostics;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Runs the <see cref="ConvertStage"/> of an ALTER TABLE. Its tasks only write the copies that the commit would, under the same names. The
/// commit converts whatever is left, such as files that were added meanwhile.
/// </summary>
internal sealed class TableConverter(DatasetCatalog datasets, TableCommitter tables)
{
    private const string PlanName = "conversions";

    private readonly JobPlans _plans = new(datasets.Store);

    /// <summary>Whether a statement may rewrite more of a table than its final task should.</summary>
    public static bool IsNeeded(CatalogCommand command, BatchOptions options) =>
        command.Statement.Column is not null && command.Bytes > TaskBytes(options);

    /// <summary>Shares the files out, and returns the number of tasks.</summary>
    public async Task<int> LayOutAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var files = await FindAsync(plan, ct) is { } alter ? alter.Conformer.Retained(alter.Table, alter.Change, alter.Columns) : [];
        var bytes = 0L;
        List<string[]> tasks = [.. files.OrderBy(file => file.Path, StringComparer.Ordinal)
            .GroupBy(file => (bytes += file.Size) / TaskBytes(plan.Options), file => file.Path).Select(task => task.ToArray())];
        return (await _plans.WriteAsync(run, tasks, ct, PlanName)).Count;
    }

    public async Task<TaskReport> RunTaskAsync(BatchPlan plan, BatchTaskRef task, CancellationToken ct)
    {
        var watch = Stopwatch.StartNew();
        var paths = (await _plans.ReadAsync<List<string[]>>(task.JobRun, ct, PlanName))[task.Index].ToHashSet(StringComparer.Ordinal);
        if (await FindAsync(plan, ct) is not var (table, change, columns, conformer)) return new TaskReport();
        var files = conformer.Retained(table, change, columns).FindAll(file => paths.Contains(file.Path));
        var copies = await conformer.PrepareAsync(table, change, columns, files, ct);
        // An attempt that this one has overtaken looks for it.
        await datasets.Store.WriteAsync(JobFiles.Container, BatchFiles.Added(task), new MemoryStream([.. "[]"u8]), WriteCondition.None, ct);
        return new TaskReport(
            Rows: copies.Sum(file => DeltaStatistics.Rows(file.Stats) ?? 0), Bytes: copies.Sum(file => file.Size),
            BytesRead: files.Sum(file => file.Size), WriteMs: watch.ElapsedMilliseconds);
    }

    private static long TaskBytes(BatchOptions options) => options.TaskSize ?? TaskPacking.LargestShare;

    // Null if the table has been altered meanwhile, perhaps by this statement, or if there is nothing to do. The final task decides then.
    private async Task<Alteration?> FindAsync(BatchPlan plan, CancellationToken ct)
    {
        var command = plan.Statement!.Command!;
        if (await tables.FindLogAsync(command.Statement.Target, ct) is not { } table || table.Metadata.Id != command.TableId) return null;
        var since = await datasets.Log.CommitsSinceAsync(table, command.Version, ct);
        if (since is null || since.Exists(commit => commit.Metadata is not null)) return null;
        var change = await new ColumnChanges(datasets.Store, tables.Pseudonyms).PlanAsync(table, command.Statement, command.Type, ct);
        if (change is null) return null;
        var columns = TableRules.ColumnsAfter(table.Dataset, table, change);
        var conformer = new TableConformer(datasets.Store, datasets, tables.Rewriter, await ColumnDefaults.OfAsync(change, columns, ct));
        return new Alteration(table, change, columns, conformer);
    }

    private sealed record Alteration(DeltaSnapshot Table, TableChange Change, IReadOnlyList<DeltaColumn> Columns, TableConformer Conformer);
}
