using System.Diagnostics;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Has all tasks write a partitioned dataset: those that make the result deal its rows out by partition, and those of one more stage
/// write the files, each with what all tasks have of its partition.</summary>
public sealed class PartitionedOutput(IObjectStore store, ShuffleStore shuffles, OutputFiles files, TimeProvider time)
{
    private const string Rows = SplitNames.Prefix + "result";

    private const int ParallelFetches = 8;

    // Files of one dataset are numbered; each task has numbers of its own.
    private const int NumbersPerTask = 1_000_000;

    /// <summary>Deals out a task's rows of the result.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="task">The task.</param>
    /// <param name="session">Its session, which may write to <paramref name="folder"/>.</param>
    /// <param name="file">The rows.</param>
    /// <param name="folder">An empty folder.</param>
    /// <param name="cancellationToken">Gives up.</param>
    internal async Task DealAsync(BatchPlan plan, BatchTaskRef task, DuckDbSession session, string file, string folder, CancellationToken cancellationToken)
    {
        var output = plan.Output!;
        var stored = DeltaTypes.StoredColumns(plan.Written());
        var columns = string.Join(", ", output.PartitionBy.Select(SqlText.Name));
        session.ShowTable(new TableSchema(Rows, ParquetCarrier.WithStoredNames(plan.Written())), [new ParquetFile(file)]);
        // As many partitions as are worth a file each become what the dataset gets; rows of more, or of smaller ones, are put together with those of other tasks.
        var most = new FileInfo(file).Length / (plan.Options.TaskSize ?? TaskPacking.SmallestShare);
        var areWhole = most > 0 && await session.RunAsync(
            $"SELECT count(*) FROM (SELECT DISTINCT {columns} FROM {Rows} LIMIT {SqlText.Number(most + 1)})", reader => reader.Read() && reader.GetInt64(0) <= most, cancellationToken);
        var buckets = plan.Graph[^1].Kind == StageKind.SharedWrite ? 1 : plan.Stages[^1].Partitions;
        var written = areWhole
            ? await OutputFiles.WritePartitionsAsync(session, $"SELECT * FROM {Rows}", stored, folder, output.Compression, output.PartitionBy, cancellationToken)
            : await session.WritePartitionsAsync(
                $"SELECT *, hash({columns}) % {SqlText.Number(buckets)} FROM {Rows}", stored, folder, cancellationToken);
        await shuffles.WriteAsync(task, written, cancellationToken);
    }

    /// <summary>Writes a task's share of the dataset's files.</summary>
    internal async Task<TaskReport> WriteAsync(BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken)
    {
        if (await FindAddedAsync(task, cancellationToken) is { } finished)
            return new TaskReport(Bytes: finished.Sum(f => f.Size));
        var watch = Stopwatch.StartNew();
        var share = await ShareOfAsync(plan, task, cancellationToken);
        var added = new List<DeltaAdd>();
        var spilled = 0L;
        foreach (var piece in share)
        {
            var (some, bytes) = await WriteAsync(plan, task, piece, added.Count, cancellationToken);
            added.AddRange(some);
            spilled = Math.Max(spilled, bytes);
        }

        await store.WriteAsync(JobFiles.Container, BatchFiles.Added(task), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(added)), WriteCondition.None, cancellationToken);
        var rows = share.Sum(p => p.Segments.Sum(s => s.Rows));
        return new TaskReport(Rows: rows, Bytes: added.Sum(a => a.Size), BytesRead: share.Sum(p => p.Bytes), WriteMs: watch.ElapsedMilliseconds, RowsTaken: rows, BytesSpilled: spilled);
    }

    /// <summary>What the tasks of the last stage have written.</summary>
    internal async Task<IReadOnlyList<DeltaAdd>> AddedAsync(BatchPlan plan, JobRun run, CancellationToken cancellationToken)
    {
        var last = new BatchTaskRef(run.JobId, run.Run, plan.Stages.Count - 1, 0, 0, plan.Stages[^1].Title);
        var added = await Concurrent.SelectAsync(
            [.. Enumerable.Range(0, plan.Stages[^1].Partitions).Select(index => last with { Index = index })],
            async task => await FindAddedAsync(task, cancellationToken)
                ?? throw new StorageException($"The list of files that {task} wrote no longer exists. Submit the job again."),
            cancellationToken);
        return [.. added.SelectMany(own => own)];
    }

    // A large result is clustered by partition already, so each task takes all rows of a few writers, and not a sliver of each.
    private async Task<IReadOnlyList<OutputPiece>> ShareOfAsync(BatchPlan plan, BatchTaskRef task, CancellationToken ct)
    {
        var (stage, writers) = (plan.Graph[task.Stage], plan.ResultTasks(task.JobRun).ToList());
        var isShared = stage.Kind == StageKind.SharedWrite;
        var (first, count) = isShared ? TaskPacking.ShareOf(writers.Count, task.Index, stage.Partitions) : (0, writers.Count);
        var indexes = await Concurrent.SelectAsync(writers.GetRange(first, count), writer => shuffles.ReadIndexAsync(writer, ct), ct);
        var segments = indexes.SelectMany(index => index);
        return isShared ? OutputLayout.Deal(segments, 1)[0] : OutputLayout.Deal(segments, stage.Partitions)[task.Index];
    }

    private async Task<IReadOnlyList<DeltaAdd>?> FindAddedAsync(BatchTaskRef task, CancellationToken cancellationToken) =>
        await store.TryReadAllAsync(JobFiles.Container, BatchFiles.Added(task), cancellationToken) is { } json ? JsonSerializer.Deserialize<List<DeltaAdd>>(json) : null;

    private async Task<(IReadOnlyList<DeltaAdd> Added, long Spilled)> WriteAsync(BatchPlan plan, BatchTaskRef task, OutputPiece piece, int before, CancellationToken cancellationToken)
    {
        var output = plan.Output!;
        var run = new JobRun(task.JobId, task.Run);
        using var folder = TaskFolder.Create();
        var local = piece.Segments.Select((_, i) => folder.File($"{i}.parquet")).ToList();
        await ParallelAsync(local.Count, i => shuffles.FetchAsync(piece.Segments[i], local[i], cancellationToken), cancellationToken);
        var spilled = 0L;
        var written = piece.IsWhole ? [new WrittenFile(local[0], piece.Segments[0].Rows, piece.Segments[0].Partition)] : await JoinAsync();
        return (await files.AddAsync(output, [.. written.Select((f, i) =>
        {
            var values = DeltaPartition.ValuesOf(f.Partition, output.PartitionBy);
            var folders = PartitionFolders.Of(store, output.Dataset, values);
            return (BatchFiles.Published(output, run, ((long)task.Index * NumbersPerTask) + before + i, folders),
                (Func<Stream>?)(() => PortableFile.OpenRead(f.Path)), values);
        })], cancellationToken), spilled);

        async Task<IReadOnlyList<WrittenFile>> JoinAsync()
        {
            var columns = DeltaTypes.StoredColumns(plan.Written());
            var target = folder.File("partitions");
            using var session = TaskSessions.Open(plan.Options, folder, time);
            session.AddTable(new TableSchema(Rows, columns), [.. local.Select(path => new ParquetFile(path))]);
            session.Confine(target + Path.DirectorySeparatorChar);
            var files = await OutputFiles.WritePartitionsAsync(session, $"SELECT * FROM {Rows}", columns, target, output.Compression, output.PartitionBy, cancellationToken);
            spilled = session.BytesSpilled;
            return files;
        }
    }

    private static Task ParallelAsync(int count, Func<int, Task> work, CancellationToken cancellationToken) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = ParallelFetches, CancellationToken = cancellationToken }, async (i, _) => await work(i));
}
