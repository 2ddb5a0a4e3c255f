using System.Diagnostics;
using System.Runtime.CompilerServices;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Does the work of the tasks of a batch job: fetch, query, write.</summary>
public sealed class BatchTaskRunner(IObjectStore store, BatchInputs inputs, BatchScoring scoring, BatchPublisher publisher, PartitionedOutput partitioned, SortedResult sorted, ShuffleStore shuffles, PartitionLayouts layouts, DividedTask divided, TimeProvider time)
{
    private const int ParallelDeletes = 8;

    // The rows of the running task that lie outside its model's training range.
    private static readonly AsyncLocal<StrongBox<long>?> s_outsideRange = new();

    private readonly TaskSessions _sessions = new(store, time);

    /// <summary>Shares the partitions that a stage reads out among its tasks.</summary>
    /// <returns>How many these are.</returns>
    public async Task<int> LayOutAsync(BatchPlan plan, BatchTaskRef stage, CancellationToken cancellationToken)
    {
        if (plan.Stages[stage.Stage].Scan is { RuntimeFilters.Count: > 0 })
        {
            var tasks = await new RuntimePruner(inputs, _sessions).PruneAsync(plan, stage, cancellationToken);
            plan = await layouts.KeepAsync(plan, stage, tasks, cancellationToken);
        }

        return await WithLostAsync(plan, () => layouts.MakeAsync(plan, stage, cancellationToken), cancellationToken);
    }

    /// <summary>Runs a task of a stage over its share, and leaves its state, or its part of the result.</summary>
    public Task<TaskReport> RunStageTaskAsync(BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken)
    {
        if (task.Stage == plan.Stages.Count)
            return publisher.Changes.RunTaskAsync(plan, task, cancellationToken);
        var stage = plan.Stages[task.Stage];
        if (stage.IsOutput)
            return WithLostAsync(plan, () => partitioned.WriteAsync(plan, task, cancellationToken), cancellationToken);
        if (stage.Collectors > 0)
            return WithLostAsync(plan, () => CollectAsync(plan, task, cancellationToken), cancellationToken);
        if (stage is { Scan: null, Derived: null, Shuffle: { } shuffle })
            return DealAsync(plan, task, shuffle, cancellationToken);
        if (stage is { Derived: { } derived, Shuffle: null })
            return RunStepAsync(plan, task.JobRun, derived.Sql, derived.Inputs, plan.OutputOf(task),
                (session, sql, path) => session.WriteExactAsync(sql, derived.Columns, path, cancellationToken), cancellationToken);
        return WithLostAsync(plan, async () =>
        {
            try
            {
                return stage.Sorts
                    ? await MakeStateAsync(plan, task, plan.FinalSql, input => sorted.AddRangeAsync(input, plan, task, TaskPart.Whole, cancellationToken), cancellationToken)
                    : await MakeStateAsync(plan, task, stage.Sql, input => inputs.AddForAsync(input, plan, task, TaskPart.Whole, cancellationToken), cancellationToken);
            }
            catch (SqlMemoryException e) when (!e.MayHeal && stage.Derived is null)
            {
                return stage.Sorts
                    ? await MakeStateAsync(plan, task, SortedResult.RowsOf(plan).Sql, input => divided.AddSortedAsync(input, plan, task, cancellationToken), cancellationToken)
                    : await MakeStateAsync(plan, task, DividedTask.LastStep(stage.Scan!), input => divided.AddStatesAsync(input, plan, task, cancellationToken), cancellationToken);
            }
        }, cancellationToken);
    }

    /// <summary>Makes one state of several.</summary>
    public async Task<TaskReport> RunMergeTaskAsync(BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken)
    {
        var scan = plan.Stages[task.Stage].Scan!;
        try
        {
            return await MergeAsync(scan.MergeSql, input => inputs.AddStatesAsync(input, plan, task, TaskPart.Whole, cancellationToken));
        }
        catch (SqlMemoryException e) when (!e.MayHeal && scan.PartOf(0, 1) is not null)
        {
            return await MergeAsync(DividedTask.LastStep(scan), input => divided.AddMergedAsync(input, plan, task, cancellationToken));
        }

        Task<TaskReport> MergeAsync(string sql, Func<TaskInput, Task> addStates) =>
            MakeAsync(plan, task.JobRun, plan.OutputOf(task), [], addStates,
                (session, path) => session.WriteExactAsync(sql, scan.Columns, path, cancellationToken), cancellationToken);
    }

    /// <summary>Makes the result, and the dataset that the spec wants written.</summary>
    public async Task<BatchOutcome> RunFinalTaskAsync(BatchPlan plan, JobRun run, CancellationToken cancellationToken)
    {
        if (plan.Statement is not null && await EndStatementAsync(plan, run, new TaskReport(), cancellationToken) is { } ended)
            return ended;
        if (plan is { Statement: not null, Output: null })
            return await RunStatementAsync(plan, run, [], new TaskReport(), cancellationToken);
        var parts = plan.StatesAreResult ? plan.ResultTasks(run).Count() : 1;
        var report = plan.StatesAreResult ? new TaskReport() : await RunStepAsync(
            plan, run, plan.FinalSql, plan.FinalInputs, (plan.Container(), plan.Part(run, 0)), (session, sql, path) => WriteResultAsync(plan, session, sql, path, cancellationToken), cancellationToken);

        _sessions.Close(run);
        var files = Enumerable.Range(0, parts).Select(i => plan.Part(run, i)).ToList();
        if (plan.Statement is not null)
            return await RunStatementAsync(plan, run, files, report, cancellationToken);
        var (rows, bytes) = await inputs.MeasureAsync(plan.Container(), files, cancellationToken);
        var columns = await ResultSchemas.OffloadAsync(
            store, run.JobId, [.. plan.Written().Select(c => new ResultColumn(c.Name, c.Type))], cancellationToken);
        // First, as a retry repeats it harmlessly, while a dataset's commit ends the job.
        if (plan.Sink is { } sink)
            await inputs.UpsertResultAsync(plan, sink, files, cancellationToken);
        if (plan.Output is { } output)
            await publisher.PublishAsync(plan, run, output, files, cancellationToken);
        if (plan.LeavesFiles)
            await RemoveAsync(JobFiles.Container, run.Folder, cancellationToken);
        return new BatchOutcome(
            report with { Rows = rows, Bytes = bytes }, columns, [.. files.Take(BatchOutcome.MaxFiles)], plan.Container(),
            plan.Score?.Model.Version, plan.StatesAreResult)
        {
            FileCount = files.Count,
        };
    }

    private async Task<BatchOutcome> RunStatementAsync(
        BatchPlan plan, JobRun run, List<string> files, TaskReport report, CancellationToken ct)
    {
        if (plan.Output is null) await publisher.Checks.GuardAsync(plan, null, ct);
        var (result, tasks) = plan.Statement!.Command is { } command ? (await publisher.Commands.RunAsync(command, run, ct), 0)
            : plan.Output is not { } output ? (new StatementResult(0, 0, 0, null), 0)
            : output.Mode == BatchOutputSpec.Change ? await publisher.Changes.PublishAsync(plan, run, files, ct)
                : (await AppendAsync(output), 0);
        if (result is null) return new BatchOutcome(report, [], []) { Rewrites = tasks };
        await result.WriteAsync(store, plan, run, ct);
        return (await EndStatementAsync(plan, run, report, ct))!;

        async Task<StatementResult> AppendAsync(BatchOutputSpec target)
        {
            var (rows, _) = await inputs.MeasureAsync(plan.Container(), files, ct);
            await publisher.PublishAsync(plan, run, target, files, ct);
            return new StatementResult(rows, 0, 0, (await publisher.Tables.FindLogAsync(target.Dataset, ct))?.Version);
        }
    }

    // The rows of a statement's query are in the table by now. Its result is their number.
    private async Task<BatchOutcome?> EndStatementAsync(BatchPlan plan, JobRun run, TaskReport report, CancellationToken ct)
    {
        if (await StatementResult.FindAsync(store, plan, run, report, ct) is not { } outcome) return null;
        await RemoveAsync(JobFiles.Results, $"{BatchFiles.Parts(run)}part-", ct);
        if (plan.LeavesFiles) await RemoveAsync(JobFiles.Container, run.Folder, ct);
        return outcome;
    }

    /// <summary>Removes what the tasks of a job that failed have left for each other, of its result, and in its output dataset.</summary>
    public async Task RemoveRemainsAsync(BatchPlan plan, JobRun run, CancellationToken cancellationToken)
    {
        _sessions.Close(run);
        await RemoveAsync(JobFiles.Container, run.Folder, cancellationToken);
        await RemoveAsync(JobFiles.Results, BatchFiles.Parts(run), cancellationToken);
        if (plan.Output is { } output)
            await publisher.RemoveAsync(output, run.JobId, plan.KeepsCommit, cancellationToken);
    }

    // The plan and lists of files stay: they are small, and an attempt that comes late finds by them that all is done.
    private Task RemoveAsync(string container, string folder, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        store.ListAsync(container, folder, cancellationToken).Where(f => !f.Path.EndsWith(".json", StringComparison.Ordinal)),
        new ParallelOptions { MaxDegreeOfParallelism = ParallelDeletes, CancellationToken = cancellationToken },
        async (file, token) => await store.DeleteAsync(container, file.Path, token));

    // Runs a query over tables and the states of earlier stages; where these have too many groups for the memory, over some of them at a time.
    private async Task<TaskReport> RunStepAsync(
        BatchPlan plan, JobRun run, string sql, IReadOnlyList<string> names, (string Container, string Path) target, Func<DuckDbSession, string, string, Task<long>> write, CancellationToken cancellationToken)
    {
        try
        {
            return await MakeAsync(
                plan, run, target, plan.FilesOf(names), input => inputs.AddAsync(input, plan, run, names, cancellationToken),
                (session, path) => write(session, sql, path), cancellationToken);
        }
        catch (SqlMemoryException e) when (!e.MayHeal)
        {
            if (await GroupedStep.DivideAsync(sql, plan.BlocksOf(names), plan.SchemasOf(names), cancellationToken) is not { } step)
                throw;
            return await MakeAsync(
                plan, run, target, plan.FilesOf(names), input => divided.AddGroupsAsync(input, plan, run, step, cancellationToken),
                (session, path) => write(session, step.Sql, path), cancellationToken);
        }
    }

    // Leaves a task's state, or its part of the result.
    private Task<TaskReport> MakeStateAsync(BatchPlan plan, BatchTaskRef task, string sql, Func<TaskInput, Task> addTables, CancellationToken cancellationToken)
    {
        var stage = plan.Stages[task.Stage];
        var reads = plan.FilesOf(stage.Inputs).Concat(stage.Tasks.ElementAtOrDefault(task.Index)?.Files ?? []);
        if (stage is { Pieces: > 0 and var pieces, Scan: { } block })
        {
            return LeaveAsync(plan, task, reads, addTables, async (session, folder) => await SortedResult.PlaceAsync(session, block, await WritePartitionsAsync(
                session, block.Columns, pieces, (pass, passes) => SortedResult.Cut(block, sql, pieces, pass, passes), folder, cancellationToken), cancellationToken), cancellationToken);
        }

        if (stage.Shuffle is { Table: var table, Partitions: var partitions })
        {
            return LeaveAsync(plan, task, reads, addTables, (session, folder) => WritePartitionsAsync(
                session, table.Columns, partitions, (pass, passes) => table.Deal(partitions, pass, passes, sql), folder, cancellationToken), cancellationToken);
        }

        return MakeAsync(plan, task.JobRun, plan.OutputOf(task), reads, addTables, async (session, path) =>
        {
            if (!plan.MakesResult(stage))
                return await session.WriteExactAsync(sql, stage.Columns, path, cancellationToken);
            var rows = await WriteResultAsync(plan, session, sql, path, cancellationToken);
            if (plan.Stages[^1].IsOutput)
                await partitioned.DealAsync(plan, task, session, path, Partitions(path), cancellationToken);
            return rows;
        }, cancellationToken);
    }

    // Hash-partitions a split of a table. Only plans of earlier releases have such stages.
    private Task<TaskReport> DealAsync(BatchPlan plan, BatchTaskRef task, TableShuffle shuffle, CancellationToken cancellationToken)
    {
        var (table, share) = (shuffle.Table, plan.Stages[task.Stage].Tasks[task.Index]);
        return LeaveAsync(plan, task, share.Files, input => inputs.AddShareAsync(input, plan, table.Read, share, TaskPart.Whole, cancellationToken), (session, folder) =>
            WritePartitionsAsync(session, table.Columns, shuffle.Partitions, (pass, passes) => table.Deal(shuffle.Partitions, pass, passes), folder, cancellationToken), cancellationToken);
    }

    // Puts together what earlier tasks have dealt out of small tables, each as a partition of its own.
    private Task<TaskReport> CollectAsync(BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken) =>
        LeaveAsync(plan, task, [], input => inputs.AddDealtAsync(input, plan, task, cancellationToken), async (session, folder) =>
        {
            var files = new List<WrittenFile>();
            foreach (var (number, (_, table)) in plan.OthersOf(task.Stage).Index())
            {
                var columns = string.Join(", ", table.Columns.Select(column => SqlText.Name(column.Name)));
                var sql = $"SELECT {columns}, {SqlText.Number(number)} FROM {SqlText.Name(table.Names[0])}";
                files.AddRange(await session.WritePartitionsAsync(sql, table.Columns, folder, cancellationToken));
            }

            return files;
        }, cancellationToken);

    // Leaves rows for tasks of later stages, which each fetch some of the files.
    private async Task<TaskReport> LeaveAsync(
        BatchPlan plan, BatchTaskRef task, IEnumerable<BatchFile> reads, Func<TaskInput, Task> addTables, Func<DuckDbSession, string, Task<IReadOnlyList<WrittenFile>>> write, CancellationToken cancellationToken)
    {
        if (await store.FindAsync(JobFiles.Container, BatchFiles.Shuffle(task), cancellationToken) is { } finished)
            return new TaskReport(Bytes: finished.Length, RowsRead: reads.Sum(f => f.Rows), BytesRead: reads.Sum(f => f.Bytes));
        IReadOnlyList<WrittenFile> files = [];
        return await WorkAsync(plan, task.JobRun, addTables, async (session, path) =>
        {
            files = await write(session, Partitions(path));
            return files.Sum(f => f.Rows);
        }, _ => shuffles.WriteAsync(task, files, cancellationToken), cancellationToken);
    }

    // Every partition that is written takes memory. If there is too little, they are written in several passes over the rows.
    private static async Task<IReadOnlyList<WrittenFile>> WritePartitionsAsync(
        DuckDbSession session, IReadOnlyList<ColumnSchema> columns, int partitions, Func<int, int, string> sql, string folder, CancellationToken cancellationToken)
    {
        for (var passes = 1; ; passes *= 4)
        {
            try
            {
                var files = new List<WrittenFile>();
                for (var pass = 0; pass < passes; pass++)
                    files.AddRange(await session.WritePartitionsAsync(sql(pass, passes), columns, folder, cancellationToken));
                return files;
            }
            catch (SqlMemoryException e) when (!e.MayHeal && passes < partitions)
            {
                // Fewer partitions at a time.
            }
        }
    }

    // A shuffle object that is lost is made again by whoever needs it: its task does the same as before.
    private async Task<T> WithLostAsync<T>(BatchPlan plan, Func<Task<T>> work, CancellationToken cancellationToken)
    {
        var lost = new HashSet<BatchTaskRef>();
        while (true)
        {
            try
            {
                return await work();
            }
            catch (LostShuffleException e) when (lost.Add(e.Task))
            {
                await store.DeleteAsync(JobFiles.Container, BatchFiles.Shuffle(e.Task), cancellationToken);
                var (container, path) = plan.OutputOf(e.Task);
                await store.DeleteAsync(container, path, cancellationToken);
                await RunStageTaskAsync(plan, e.Task, cancellationToken);
            }
        }
    }

    private static string Partitions(string file) => Path.ChangeExtension(file, null) + Path.DirectorySeparatorChar;

    // Writes rows of the result, with what the model says of them where there is one.
    private async Task<long> WriteResultAsync(BatchPlan plan, DuckDbSession session, string sql, string path, CancellationToken cancellationToken)
    {
        var compression = plan.Output?.Compression ?? BatchOutputSpec.DefaultCompression;
        if (plan.Score is not { } score)
            return (await session.WriteAsync(sql, StoredColumns(plan), path, compression, [], cancellationToken)).Sum(f => f.Rows);
        var rows = await session.WriteResultAsync(sql, plan.ResultColumns, path, "snappy", [], cancellationToken);
        var outside = await scoring.ScoreAsync(score, plan.ResultColumns, path, compression, cancellationToken);
        s_outsideRange.Value?.Value += outside;
        return rows;
    }

    // What goes on to a dataset has the types that other programs read in one.
    private static IReadOnlyList<ColumnSchema> StoredColumns(BatchPlan plan) =>
        plan.Output is null ? ParquetCarrier.StoredColumns(plan.ResultColumns) : DeltaTypes.StoredColumns(plan.ResultColumns);

    // Makes one file, and commits it by one atomic write.
    private async Task<TaskReport> MakeAsync(
        BatchPlan plan,
        JobRun run,
        (string Container, string Path) target,
        IEnumerable<BatchFile> reads,
        Func<TaskInput, Task> addTables,
        Func<DuckDbSession, string, Task<long>> write,
        CancellationToken cancellationToken)
    {
        if (await FindAsync() is { } finished)
            return finished;
        try
        {
            return await WorkAsync(plan, run, addTables, write, async path =>
            {
                await using var file = File.OpenRead(path);
                return await store.CommitAsync(target.Container, target.Path, file, cancellationToken);
            }, cancellationToken);
        }
        catch (Exception e) when (e is StorageException or SqlExecutionException)
        {
            // Another attempt may have ended, and removed what this one was reading.
            if (await FindAsync() is { } other)
                return other;
            throw;
        }

        // An earlier attempt got this far; what it left is what this one would make, and what it read is as planned.
        async Task<TaskReport?> FindAsync() => await store.FindAsync(target.Container, target.Path, cancellationToken) is { } file
            ? new TaskReport(Rows: await inputs.CountRowsAsync(file, cancellationToken), Bytes: file.Length, RowsRead: reads.Sum(f => f.Rows), BytesRead: reads.Sum(f => f.Bytes))
            : null;
    }

    // Opens a session, lets its tables be added, closes it to all else, writes, and saves what was written.
    private Task<TaskReport> WorkAsync(
        BatchPlan plan, JobRun run, Func<TaskInput, Task> addTables, Func<DuckDbSession, string, Task<long>> write,
        Func<string, Task<ObjectInfo>> save, CancellationToken cancellationToken) => _sessions.RunAsync(plan, run, async input =>
    {
        var (session, folder) = input;
        var watch = Stopwatch.StartNew();
        await addTables(input);
        var fetchMs = watch.ElapsedMilliseconds;

        var local = folder.File("output.parquet");
        session.Confine(local, Partitions(local));
        watch.Restart();
        var outside = s_outsideRange.Value = new StrongBox<long>();
        var rows = await write(session, local);
        var queryMs = watch.ElapsedMilliseconds;

        watch.Restart();
        await inputs.EnsureUnchangedAsync(input, cancellationToken);
        var written = await save(local);
        return input.Report with
        {
            Rows = rows,
            Bytes = written.Length,
            FetchMs = fetchMs,
            QueryMs = queryMs,
            WriteMs = watch.ElapsedMilliseconds,
            RowsOutsideRange = outside.Value,
        };
    });

    internal static DuckDbSession Open(BatchOptions options, TaskFolder folder, TimeProvider time, int threads = 1) => DuckDbSession.Open(new DuckDbSessionOptions
    {
        Threads = threads,
        MemoryLimitBytes = options.MemoryPerTask * threads,
        StatementTimeout = options.TaskTimeout,
        TempDirectory = folder.Path,
    }, time);
}
