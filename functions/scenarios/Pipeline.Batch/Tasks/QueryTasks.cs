using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>The tasks that run SQL: what each reads, runs and writes. One that runs out of memory starts again, in parts.</summary>
internal sealed class QueryTasks(
    TaskWriter writer, BatchInputs inputs, PartitionedOutput partitioned, SortedResult sorted, DividedTask divided)
{
    private const int ManyPartitions = 8;

    public async Task<TaskReport> RunBlockAsync(BatchPlan plan, BatchTaskRef task, BlockStage stage, CancellationToken ct)
    {
        try
        {
            return await (stage.Block.Unaggregated is { } rows
                ? EmitStatesOrRowsAsync(plan, task, stage, rows, ct) : EmitOwnQueryAsync(plan, task, stage, ct));
        }
        catch (SqlMemoryException)
        {
            return await EmitAsync(
                plan, task, DividedTask.LastStep(stage.Block), input => divided.AddStatesAsync(input, plan, task, ct), ct);
        }
    }

    public Task<TaskReport> DeriveAsync(BatchPlan plan, BatchTaskRef task, DeriveStage stage, CancellationToken ct) =>
        stage.Shuffle is not null
            ? EmitOwnQueryAsync(plan, task, stage, ct)
            : RunStepAsync(
                plan, TaskOutput.Of(plan, task), stage.Query, stage.Broadcast,
                (input, sql, path) => input.Session.WriteExactAsync(sql, stage.Output, path, ct), ct);

    public async Task<TaskReport> SortAsync(BatchPlan plan, BatchTaskRef task, CancellationToken ct)
    {
        try
        {
            return await EmitAsync(plan, task, plan.FinalSql, input => sorted.AddRangeAsync(input, plan, task, TaskPart.Whole, ct), ct);
        }
        catch (SqlMemoryException)
        {
            return await EmitAsync(plan, task, SortedResult.RowsOf(plan).Sql, input => divided.AddSortedAsync(input, plan, task, ct), ct);
        }
    }

    public async Task<TaskReport> MergeAsync(BatchPlan plan, BatchTaskRef task, CancellationToken ct)
    {
        var block = plan.BlockOf(task.Stage);
        try
        {
            return await WriteAsync(block.MergeSql, input => inputs.AddStatesAsync(input, plan, task, TaskPart.Whole, ct));
        }
        catch (SqlMemoryException) when (block.PartOf(0, 1) is not null)
        {
            return await WriteAsync(DividedTask.LastStep(block), input => divided.AddMergedAsync(input, plan, task, ct));
        }

        Task<TaskReport> WriteAsync(string sql, Func<TaskInput, Task> addStates) => writer.WriteFileAsync(
            plan, TaskOutput.Of(plan, task), [], addStates,
            (input, path) => input.Session.WriteExactAsync(sql, block.Columns, path, ct), ct);
    }

    /// <summary>Writes the whole result as one file.</summary>
    public Task<TaskReport> RunFinalQueryAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var output = new TaskOutput(run, plan.Container(), plan.Part(run, 0));
        return RunStepAsync(
            plan, output, plan.FinalSql, plan.FinalInputs,
            (input, sql, path) => writer.WriteResultAsync(plan, output, input, sql, path, ct), ct);
    }

    /// <summary>Runs a task of the second level of a shuffle. It merges the states of a group, which keeps their order.</summary>
    public Task<TaskReport> RelayAsync(BatchPlan plan, BatchTaskRef task, ReduceStage stage, CancellationToken ct)
    {
        var (relay, partitions) = (stage.Relays!.Tasks[task.Index], stage.Relays.Partitions);
        var source = (QueryStage)plan.Graph[relay.Stage];
        var table = source.Shuffle!.Table with { Names = [source.Relation] };
        var rows = source is BlockStage { Block: var block } && (table.HasOrder || table.MayBeUnaggregated)
            ? block.MergeSql : $"SELECT * FROM {source.Relation}";
        return writer.WriteShuffleAsync(
            plan, task, [], input => inputs.AddRelayedAsync(input, plan, task, relay, table, ct),
            (session, folder) => PartitionAsync(
                session, table.Columns, partitions, (pass, passes) => table.Deal(partitions, pass, passes, rows), folder,
                isRandom: false, ct),
            ct);
    }

    /// <summary>For a join that switches to a broadcast: concatenates the shuffles of its small inputs, each as one partition.</summary>
    public Task<TaskReport> CollectAsync(BatchPlan plan, BatchTaskRef task, CancellationToken ct) =>
        writer.WriteShuffleAsync(plan, task, [], input => inputs.AddDealtAsync(input, plan, task, ct), async (session, folder) =>
        {
            var files = new List<WrittenFile>();
            foreach (var (number, (_, table)) in plan.OthersOf(task.Stage).Index())
            {
                var columns = string.Join(", ", table.Columns.Select(column => SqlText.Name(column.Name)));
                var sql = $"SELECT {columns}, {SqlText.Number(number)} FROM {SqlText.Name(table.Names[0])}";
                files.AddRange(await session.WritePartitionsAsync(sql, table.Columns, folder, ct));
            }

            return files;
        }, ct);

    // Every partition that is written takes memory. If there is too little, they are written in several passes over the rows.
    // Random values would differ between passes, so their task fails here instead, and then stores its rows first.
    private static async Task<IReadOnlyList<WrittenFile>> PartitionAsync(
        DuckDbSession session, IReadOnlyList<ColumnSchema> columns, int partitions, Func<int, int, string> sql, string folder,
        bool isRandom, CancellationToken ct, long expectedRows = 0)
    {
        var areSmall = partitions >= ManyPartitions && expectedRows < partitions * DuckDbSession.RowsWorthADictionary;
        for (var passes = 1; ; passes *= 4)
        {
            try
            {
                if (passes == 1 && session.ShouldBufferPartitions(columns, partitions, expectedRows))
                    return await session.WriteBufferedPartitionsAsync(sql(0, passes), columns, partitions, folder, ct);
                var files = new List<WrittenFile>();
                for (var pass = 0; pass < passes; pass++)
                    files.AddRange(await session.WritePartitionsAsync(sql(pass, passes), columns, folder, ct, areSmall));
                return files;
            }
            catch (SqlMemoryException) when (!isRandom && passes < partitions)
            {
                // Fewer partitions at a time.
            }
        }
    }

    // Runs a query over tables and the states of earlier stages; if these have too many groups for the memory, over some at a time.
    private async Task<TaskReport> RunStepAsync(
        BatchPlan plan, TaskOutput output, string sql, IReadOnlyList<string> names, Func<TaskInput, string, string, Task<long>> write,
        CancellationToken ct)
    {
        try
        {
            return await WriteAsync(sql, input => inputs.AddAsync(input, plan, output.Run, names, ct));
        }
        catch (SqlMemoryException)
        {
            if (await GroupedStep.DivideAsync(sql, plan.BlocksOf(names), plan.SchemasOf(names), ct) is not { } step)
                throw;
            return await WriteAsync(step.Sql, input => divided.AddGroupsAsync(input, plan, output.Run, step, ct));
        }

        Task<TaskReport> WriteAsync(string query, Func<TaskInput, Task> addTables) =>
            writer.WriteFileAsync(plan, output, plan.FilesOf(names), addTables, (input, path) => write(input, query, path), ct);
    }

    private Task<TaskReport> EmitOwnQueryAsync(BatchPlan plan, BatchTaskRef task, QueryStage stage, CancellationToken ct) =>
        EmitAsync(plan, task, stage.Query, input => inputs.AddForAsync(input, plan, task, TaskPart.Whole, ct), ct, stage.IsRandom);

    // A partial aggregation that does not reduce only costs time, so the task looks at its first keys.
    private Task<TaskReport> EmitStatesOrRowsAsync(
        BatchPlan plan, BatchTaskRef task, BlockStage stage, UnaggregatedRows rows, CancellationToken ct)
    {
        var ((table, partitions), split) = (stage.Shuffle!, stage.Tasks[task.Index]);
        return writer.WriteShuffleAsync(
            plan, task, split.Files, input => inputs.AddForAsync(input, plan, task, TaskPart.Whole, ct),
            async (session, folder) =>
            {
                var skips = await session.RunAsync(
                    rows.SampleSql,
                    sample => sample.Read() && UnaggregatedRows.AreBetter(sample.GetInt64(0), sample.GetInt64(1), split.Rows),
                    ct);
                var sql = skips ? rows.Sql : stage.Query;
                return await PartitionAsync(
                    session, table.Columns, partitions, (pass, passes) => table.Deal(partitions, pass, passes, sql), folder, stage.IsRandom,
                    ct, skips && stage.Block.Large.Filter is null ? split.Rows : 0);
            },
            ct);
    }

    // Writes a task's rows as the next stage reads them: range-partitioned, hash-partitioned, as a state, or as a part of the result.
    private Task<TaskReport> EmitAsync(
        BatchPlan plan, BatchTaskRef task, string sql, Func<TaskInput, Task> addTables, CancellationToken ct, bool isRandom = false)
    {
        var stage = plan.StageOf(task);
        var reads = plan.FilesOf(stage.Inputs).Concat(stage.Tasks.ElementAtOrDefault(task.Index)?.Files ?? []);
        if (stage is BlockStage { Pieces: > 0 and var pieces, Block: var block })
        {
            return writer.WriteShuffleAsync(plan, task, reads, addTables, async (session, folder) =>
            {
                var files = await PartitionAsync(
                    session, block.Columns, pieces, (pass, passes) => SortedResult.Cut(block, sql, pieces, pass, passes),
                    folder, isRandom, ct);
                return await SortedResult.PlaceAsync(session, block, files, ct);
            }, ct);
        }

        if (stage.Shuffle is var (table, partitions))
        {
            // The input of a function is usually all rows of its table, as is the output of a scan without a filter or a join.
            var keepsRows = plan.Apply is not null
                || stage is ScanStage { Block: { Kind: ScanBlockKind.Rows, Large.Filter: null, Inputs: [] } };
            var rows = keepsRows ? reads.Sum(file => file.Rows) : 0;
            return writer.WriteShuffleAsync(plan, task, reads, addTables, (session, folder) => PartitionAsync(
                session, table.Columns, partitions, (pass, passes) => table.Deal(partitions, pass, passes, sql), folder, isRandom, ct,
                rows), ct);
        }

        return writer.WriteFileAsync(plan, TaskOutput.Of(plan, task), reads, addTables, async (input, path) =>
        {
            if (!plan.MakesResult(stage))
                return await input.Session.WriteExactAsync(sql, stage.Columns, path, ct);
            var rows = await writer.WriteResultAsync(plan, TaskOutput.Of(plan, task), input, sql, path, ct);
            if (plan.Graph[^1] is WriteStage)
                await partitioned.DealAsync(plan, task, input.Session, path, TaskWriter.PartitionsFolder(path), ct);
            return rows;
        }, ct);
    }
}
