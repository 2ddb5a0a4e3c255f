using System.Diagnostics;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Applies the change set that a job's query has computed: tasks rewrite the files that it touches, and one commit swaps them. Every step
/// may run twice.
/// </summary>
internal sealed class ChangePublisher(
    IObjectStore store, DatasetCatalog datasets, TableCommitter tables, JobPlans plans, OutputChecks checks)
{
    private const string PlanName = "rewrites";
    private const int FilesPerTask = 1_000_000;
    private const int ParallelReads = 16;

    private readonly ParquetFetcher _fetcher = new(store, datasets.Footers);

    /// <summary>The number of tasks of the <see cref="RewriteStage"/>; 0 if so little changes that the final task rewrites it.</summary>
    public async Task<int> LayOutAsync(BatchPlan plan, JobRun run, CancellationToken ct) =>
        await FindOrPlanAsync(plan, run, ct) is { IsSmall: false } rewrites ? rewrites.Tasks.Count : 0;

    /// <summary>Rewrites the files that no task has, and commits the changes.</summary>
    /// <exception cref="WriteConflictException">Another writer has changed what the statement read or rewrites.</exception>
    public async Task<StatementResult> PublishAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var rewrites = await FindOrPlanAsync(plan, run, ct);
        var done = new FileChanges?[rewrites.Tasks.Count];
        var threads = Math.Max(1, Environment.ProcessorCount / Math.Max(1, rewrites.Tasks.Count(task => task.Files.Count > 0)));
        await ForEachAsync(ParallelReads, async (i, token) => done[i] = await FindAsync(run, i, token));
        await ForEachAsync(
            Environment.ProcessorCount, async (i, token) => done[i] ??= await WriteAsync(plan, run, rewrites.Tasks[i], i, threads, token));
        var changes = FileChanges.Sum([.. done.OfType<FileChanges>()]);
        var result = await CommitAsync(plan, run, changes, null, ct);
        if (changes.ChangesFiles()) await tables.NotifyAsync(plan.Output!.Dataset, ct);
        return result;

        Task ForEachAsync(int parallel, Func<int, CancellationToken, ValueTask> work) =>
            Parallel.ForAsync(0, done.Length, new ParallelOptions { MaxDegreeOfParallelism = parallel, CancellationToken = ct }, work);
    }

    /// <summary>The rows that the committed files have changed.</summary>
    public async Task<FileChanges> ChangesAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        if (plan.WrittenRows is { } small) return small.Changes;
        var tasks = (await plans.ReadAsync<RewritePlan>(run, ct, PlanName)).Tasks.Count;
        var done = await Concurrent.SelectAsync([.. Enumerable.Range(0, tasks)], index => FindAsync(run, index, ct), ct);
        return FileChanges.Sum([.. done.OfType<FileChanges>()]);
    }

    /// <summary>Commits files that have been written, starting from the version that was <paramref name="resolved"/>, if given.</summary>
    /// <inheritdoc cref="PublishAsync" path="/exception"/>
    public async Task<StatementResult> CommitAsync(
        BatchPlan plan, JobRun run, FileChanges changes, RelationCatalog? resolved, CancellationToken ct)
    {
        var table = await tables.CommitAsync(plan.Output!.Dataset, GuardedChangeAsync, ct, resolved: resolved);
        CommitTracker.MarkCommitted();
        return new StatementResult(changes.Inserted, changes.Updated, changes.Deleted, table?.Version);

        async Task<TableChange?> GuardedChangeAsync(DeltaSnapshot? latest) =>
            await checks.GuardAsync(plan, await ChangeAsync(plan, run, changes, latest, ct), ct);
    }

    /// <summary>Applies the change set of a small write, which is one local file.</summary>
    public async Task<FileChanges> WriteAsync(SmallWrite write, string changeSet, CancellationToken ct)
    {
        var plan = write.Plan;
        var footer = await FooterReader.ReadAsync(changeSet, changeSet, ct);
        if (footer.Rows == 0) return FileChanges.Sum([]);
        ParquetFile[] local = [new LocalSlice(changeSet, null, IsInPlace: false, 0) { Columns = footer.Columns }.ToFile([], [])];
        using var folder = TaskFolder.Create();
        var (table, files) = await OpenAsync(write.Resolved, plan, await ChangeWriter.TouchedAsync(local, folder, ct), ct);
        var writer = new ChangeWriter(store, datasets.Footers, table, write.NameOf, OptionsOf(plan, plan.Threads), ColumnsOf(plan, table))
        {
            Files = write.Files,
            UsesCache = write.UsesCache,
        };
        // An inserted row has no id.
        var inserts = footer.RowGroups.Any(group => group.Chunks[0].Statistics.NullCount != 0);
        return await writer.WriteAsync(new ChangeSet(plan.ResultColumns, plan.Statement!.Updated!, local), files, inserts, ct);
    }

    /// <summary>Runs one of the tasks that rewrite files.</summary>
    public async Task<TaskReport> RunTaskAsync(BatchPlan plan, BatchTaskRef task, CancellationToken ct)
    {
        var watch = Stopwatch.StartNew();
        var rewrite = (await plans.ReadAsync<RewritePlan>(task.JobRun, ct, PlanName)).Tasks[task.Index];
        var changes = await FindAsync(task.JobRun, task.Index, ct) ?? await WriteAsync(plan, task.JobRun, rewrite, task.Index, 1, ct);
        return new TaskReport(
            Rows: changes.Added.Sum(file => DeltaStatistics.Rows(file.Stats) ?? 0), Bytes: changes.Added.Sum(file => file.Size),
            BytesRead: changes.Removed.Sum(file => file.Size), WriteMs: watch.ElapsedMilliseconds);
    }

    private async Task<RewritePlan> FindOrPlanAsync(BatchPlan plan, JobRun run, CancellationToken ct) =>
        await store.FindAsync(JobFiles.Container, $"{run.Folder}{PlanName}.json", ct) is not null
            ? await plans.ReadAsync<RewritePlan>(run, ct, PlanName)
            : await plans.WriteAsync(run, await PlanAsync(plan, plan.ResultFiles(run), ct), ct, PlanName);

    private async Task<RewritePlan> PlanAsync(BatchPlan plan, List<string> paths, CancellationToken ct)
    {
        var (changes, numbers) = (new List<DatasetFile>(), new SortedSet<int>());
        foreach (var path in paths)
        {
            var file = await store.FindAsync(JobFiles.Results, path, ct) ?? throw new ObjectNotFoundException(JobFiles.Results, path);
            changes.Add(new DatasetFile(file, [], await datasets.Footers.ReadAsync(file, ct)));
            using var folder = TaskFolder.Create();
            var ids = await _fetcher.FetchAsync(changes[^1].Slice([plan.ResultColumns[0]]), folder, ct);
            numbers.UnionWith(await ChangeWriter.TouchedAsync([ids.ToFile([], [])], folder, ct));
        }

        var (_, touched) = await OpenAsync(datasets.Relations, plan, numbers, ct);
        return RewritePlan.Of(touched.ConvertAll(file => (file.Number, file.File.Object.Length)), changes, plan.Options,
            isLocal: store.LocalPath(JobFiles.Results, paths[0]) is not null);
    }

    private async Task<FileChanges> WriteAsync(BatchPlan plan, JobRun run, RewriteTask task, int index, int threads, CancellationToken ct)
    {
        var (table, files) = await OpenAsync(datasets.Relations, plan, task.Files, ct);
        using var folder = TaskFolder.Create();
        var local = new List<ParquetFile>();
        foreach (var slice in task.Changes) local.Add((await _fetcher.FetchAsync(slice, folder, ct)).ToFile([], []));
        var writer = new ChangeWriter(
            store, datasets.Footers, table, n => BatchFiles.Name(run, ((long)index * FilesPerTask) + n), OptionsOf(plan, threads),
            ColumnsOf(plan, table));
        var changes =
            await writer.WriteAsync(new ChangeSet(plan.ResultColumns, plan.Statement!.Updated!, local), files, files.Count == 0, ct);
        await store.WriteAsync(JobFiles.Container, BatchFiles.Rewritten(run, index),
            new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(changes)), WriteCondition.None, ct);
        return changes;
    }

    private static DuckDbSessionOptions OptionsOf(BatchPlan plan, int threads) => new()
    {
        Threads = threads,
        MemoryLimitBytes = plan.Options.MemoryPerTask * threads,
        StatementTimeout = plan.Options.TaskTimeout,
    };

    private static IReadOnlyList<DeltaColumn> ColumnsOf(BatchPlan plan, DeltaSnapshot table) =>
        TableRules.Merge(table.Dataset, table.Columns, plan.Statement!.Evolved ?? []);

    // The latest version, if it still has the files that these numbers stood for when the job was planned.
    private static async Task<(DeltaSnapshot Table, List<(int Number, SnapshotFile File)> Files)> OpenAsync(
        RelationCatalog relations, BatchPlan plan, IEnumerable<int> numbers, CancellationToken ct)
    {
        var target = plan.Tables.First(table => table.Name == plan.Statement!.Target);
        var table = (await relations.FindAsync(target.Dataset, ct)).Table;
        if (table is null || table.Metadata.Id != plan.OutputRead!.TableId
            || !DatasetCatalog.SnapshotOf(table).With(plan.Statement!.Evolved).Table("t").Columns.SequenceEqual(target.Columns.SkipLast(1)))
            throw new WriteConflictException(target.Dataset);
        var planned = target.Files.ToDictionary(file => file.Number!.Value);
        var live = DatasetCatalog.SnapshotOf(table).Files.ToDictionary(file => (file.Object.Path, file.Deletes?.Id));
        return (table, [.. numbers.Select(number => (number, live.GetValueOrDefault((planned[number].Path, planned[number].Deletes?.Id))
            ?? throw new WriteConflictException(target.Dataset)))]);
    }

    private async Task<TableChange?> ChangeAsync(BatchPlan plan, JobRun run, FileChanges changes, DeltaSnapshot? table,
        CancellationToken ct)
    {
        var (id, read, writesRows) = (TargetLog.CommitIdOf(run), plan.OutputRead!, changes.ChangesFiles());
        if (table is not null
            && (await datasets.Log.CommitsSinceAsync(table, read.Version ?? 0, ct))?.Exists(commit => commit.Id == id) == true)
            return null;
        var positions = IncrementalTables.Advance(plan, table, writesRows);
        if (!writesRows && positions.Count == 0) return null;
        await read.CheckAsync(datasets.Log, table, plan.Output!, _ => false, ct);
        // A compaction changes no rows, but the files that the new ones replace must still be there. A cancellation discards new ones.
        if (changes.Removed.Any(file => !table!.Files.ContainsKey(file.Key)) || changes.Added.Any(f => table!.Removed.ContainsKey(f.Key)))
            throw new WriteConflictException(plan.Output!.Dataset);
        var change = new TableChange(plan.Statement!.Operation)
        {
            Id = id,
            Added = changes.Added,
            Removed = changes.Removed,
            Sources = writesRows ? plan.Sources : null,
            Columns = writesRows ? plan.Statement.Evolved : null,
            Transactions =
                [.. positions, .. ReadRecord.AfterMixing(table, writesRows ? plan.Sources : null, changes.Added.Concat(changes.Removed))],
        };
        var updated = changes.Updated > 0 ? plan.Statement.Updated ?? [] : [];
        if (table is not null)
            await new ReferentialActions(tables.Datasets, table).CheckChangeAsync(change, changes.Deleted > 0, updated, ct);
        return change;
    }

    private async Task<FileChanges?> FindAsync(JobRun run, int index, CancellationToken ct) =>
        await store.TryReadAllAsync(JobFiles.Container, BatchFiles.Rewritten(run, index), ct) is { } json
            ? JsonSerializer.Deserialize<FileChanges>(json) : null;
}
