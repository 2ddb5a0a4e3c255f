using System.Diagnostics;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The file that a task writes.</summary>
internal sealed record TaskOutput(JobRun Run, string Container, string Path)
{
    /// <summary>See <see cref="BatchTaskRef.SkipsLookup"/>.</summary>
    public bool SkipsLookup { get; private init; }

    public static TaskOutput Of(BatchPlan plan, BatchTaskRef task)
    {
        var (container, path) = plan.OutputOf(task);
        return new TaskOutput(task.JobRun, container, path) { SkipsLookup = task.SkipsLookup };
    }
}

/// <summary>Gives a task a confined session, and commits what it writes by one atomic write. The first attempt to commit counts.</summary>
internal sealed class TaskWriter(IObjectStore store, BatchInputs inputs, BatchScoring scoring, ShuffleStore shuffles, TaskSessions sessions)
{
    public FunctionRunner Functions { get; set; } = FunctionRunner.None;

    /// <summary>The folder beside a task's local file, for a file per partition.</summary>
    public static string PartitionsFolder(string file) => Path.ChangeExtension(file, null) + Path.DirectorySeparatorChar;

    /// <summary>Runs a task that writes one Parquet file.</summary>
    public async Task<TaskReport> WriteFileAsync(
        BatchPlan plan, TaskOutput output, IEnumerable<BatchFile> reads, Func<TaskInput, Task> addTables,
        Func<TaskInput, string, Task<long>> write, CancellationToken ct)
    {
        if (!output.SkipsLookup && await FindAsync() is { } finished)
            return finished;
        try
        {
            return await RunAsync(plan, output.Run, addTables, write, async path =>
            {
                await using var file = PortableFile.OpenRead(path);
                return await store.CommitAsync(output.Container, output.Path, file, ct);
            }, ct);
        }
        catch (Exception e) when (e is StorageException or SqlExecutionException)
        {
            // Another attempt may have ended, and removed what this one was reading.
            if (await FindAsync() is { } other)
                return other;
            throw;
        }

        async Task<TaskReport?> FindAsync() => await store.FindAsync(output.Container, output.Path, ct) is { } file
            ? AsPlanned(file, reads) with { Rows = await inputs.CountRowsAsync(file, ct) } : null;
    }

    /// <summary>Runs a task that writes a file for each partition, as one shuffle object.</summary>
    public async Task<TaskReport> WriteShuffleAsync(
        BatchPlan plan, BatchTaskRef task, IEnumerable<BatchFile> reads, Func<TaskInput, Task> addTables,
        Func<DuckDbSession, string, Task<IReadOnlyList<WrittenFile>>> write, CancellationToken ct)
    {
        if (!task.SkipsLookup && await store.FindAsync(JobFiles.Container, BatchFiles.Shuffle(task), ct) is { } finished)
            return AsPlanned(finished, reads);
        IReadOnlyList<WrittenFile> files = [];
        return await RunAsync(plan, task.JobRun, addTables, async (input, path) =>
        {
            files = await write(input.Session, PartitionsFolder(path));
            return files.Sum(file => file.Rows);
        }, _ => shuffles.WriteAsync(task, files, ct), ct);
    }

    /// <summary>Writes rows of the result to a local file, after the job's function or model.</summary>
    public async Task<long> WriteResultAsync(
        BatchPlan plan, TaskOutput output, TaskInput input, string sql, string path, CancellationToken ct)
    {
        var session = input.Session;
        if (plan.Apply is PlannedFunction function) return await Functions.WriteAsync(plan, function, session, sql, path, ct);
        if (plan.Apply is PlannedFiles files) return await files.WriteAsync(session, sql, plan.ResultColumns, path, ct);
        if (plan.Score is not { } score)
            return (await session.WriteAsync(sql, plan.Stored(), path, plan.Compression, [], ct)).Sum(file => file.Rows);

        var rows = await session.WriteResultAsync(sql, plan.ResultColumns, path, "snappy", [], ct);
        var (outside, drift) = await scoring.ScoreAsync(score, plan.ResultColumns, path, plan.Compression, ct);
        input.RowsOutsideRange += outside;
        if (drift is not null)
            await DriftCheck.SaveAsync(store, output, drift, ct);
        return rows;
    }

    // The report of an earlier attempt, which has read what the plan says.
    private static TaskReport AsPlanned(ObjectInfo output, IEnumerable<BatchFile> reads) => reads.Aggregate(
        new TaskReport(Bytes: output.Length),
        (report, file) => report with { RowsRead = report.RowsRead + file.Rows, BytesRead = report.BytesRead + file.Bytes });

    private Task<TaskReport> RunAsync(
        BatchPlan plan, JobRun run, Func<TaskInput, Task> addTables, Func<TaskInput, string, Task<long>> write,
        Func<string, Task<ObjectInfo>> save, CancellationToken ct) => sessions.RunAsync(plan, run, async input =>
    {
        var (session, folder) = input;
        var watch = Stopwatch.StartNew();
        await addTables(input);
        var fetchMs = watch.ElapsedMilliseconds;

        var local = folder.File("output.parquet");
        session.Confine(local, PartitionsFolder(local));
        watch.Restart();
        var rows = await write(input, local);
        var queryMs = watch.ElapsedMilliseconds;

        watch.Restart();
        await inputs.EnsureUnchangedAsync(input, ct);
        var report = input.Report;
        session.Dispose();
        input.ReleaseCore?.Invoke();
        var written = await save(local);
        return report with
        {
            Rows = rows,
            Bytes = written.Length,
            FetchMs = fetchMs,
            QueryMs = queryMs,
            WriteMs = watch.ElapsedMilliseconds,
            RowsOutsideRange = input.RowsOutsideRange,
        };
    }, ct);
}
