using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Answers queries at once and without a job, where they read little enough.</summary>
public sealed class DirectQueries(BatchPlanner planner, BatchInputs inputs, TimeProvider time) : IDisposable
{
    // What one task reads within a second or two. A request may take minutes, but who waits for it wants progress by then.
    private const long MostBytes = 64 << 20;
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(20);

    /// <summary>The memory that all running queries share.</summary>
    internal QueryMemory Memory { get; init; } = new(QueryMemory.DefaultLimit, time);

    /// <inheritdoc/>
    public void Dispose() => Memory.Dispose();

    /// <summary>The columns of a query's result.</summary>
    /// <exception cref="SpecException">The query is wrong, or is a statement.</exception>
    internal async Task<IReadOnlyList<ResultColumn>> DescribeAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var read = BatchSpec.Read(spec);
        if (read.Statement is not null || read.Export is not null) throw new SpecException("/query", "Only a SELECT can be described.");
        // As one task, which takes the least planning.
        spec.Keep(read with { Options = read.Options with { TaskSize = long.MaxValue / 4, ShufflePartitions = null } });
        return [.. (await planner.CheckAsync(spec, cancellationToken)).Written().Select(c => new ResultColumn(c.Name, c.Type))];
    }

    /// <summary>Runs a query.</summary>
    /// <param name="spec">The spec of a batch job.</param>
    /// <param name="cancellationToken">Interrupts it.</param>
    /// <returns>The rows, and how many there are; null where it is the work of a job.</returns>
    /// <exception cref="SpecException">The query is wrong, or fails on the data.</exception>
    internal async Task<(OpenResult Table, IReadOnlyList<ResultColumn> Columns, long Rows)?> TryRunAsync(
        JobSpec spec, CancellationToken cancellationToken)
    {
        var (columns, rows) = (new List<ResultColumn>(), 0L);
        var table = await TryRunAsync(spec, WriteAsync, (folder, path) => OpenResult.Open(folder, columns, [new(path)]), cancellationToken);
        return table is null ? null : (table, columns, rows);

        async Task<long> WriteAsync(DuckDbSession session, BatchPlan plan, string path)
        {
            columns.AddRange(plan.ResultColumns.Select(c => new ResultColumn(c.Name, c.Type)));
            rows = await session.WriteResultAsync(plan.FinalSql, plan.ResultColumns, path, "snappy", [], cancellationToken);
            return rows;
        }
    }

    /// <summary>Runs a query straight into an Arrow file, which saves the Parquet file and a second session.</summary>
    internal Task<Stream?> TryWriteArrowAsync(JobSpec spec, CancellationToken cancellationToken) => TryRunAsync<Stream>(
        spec, (session, plan, path) => session.WriteArrowAsync(plan.FinalSql, plan.ResultColumns, path, cancellationToken),
        (folder, path) => new ResultStream(path, 0, folder), cancellationToken);

    private async Task<T?> TryRunAsync<T>(
        JobSpec spec, Func<DuckDbSession, BatchPlan, string, Task<long>> write, Func<TaskFolder, string, T> open,
        CancellationToken cancellationToken)
        where T : class
    {
        var read = BatchSpec.Read(spec);
        if (read.Statement is not null || read.Export is not null) return null;
        spec.Keep(read with { Options = read.Options with { TaskSize = MostBytes } });
        var plan = await planner.CheckAsync(spec, cancellationToken);
        if (plan.Stages.Count > 0 || plan.Target is not ResultTarget || plan.Score is not null) return null;
        var bytes = plan.FilesOf(plan.FinalInputs).Sum(f => f.Bytes);
        if (bytes > MostBytes) return null;
        using var memory = await Memory.TryReserveAsync(bytes, cancellationToken);
        if (memory is null) return null;
        ReadWarnings.Add(plan.Warnings);
        var folder = TaskFolder.Create();
        try
        {
            return open(folder, await RunAsync(plan, folder, memory, write, cancellationToken));
        }
        catch (Exception e)
        {
            folder.Dispose();
            if (e is SqlTimeoutException or SqlMemoryException) return null;
            if (!cancellationToken.IsCancellationRequested && JobFaults.Describe(e, "query") is not null)
                throw new SpecException("/query", e);
            throw;
        }
    }

    private async Task<string> RunAsync(
        BatchPlan plan, TaskFolder folder, QueryMemory.Reservation memory, Func<DuckDbSession, BatchPlan, string, Task<long>> write,
        CancellationToken cancellationToken)
    {
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions
        {
            MemoryLimitBytes = memory.Bytes,
            SpillLimitBytes = memory.ShareOf(SpillLimit.Usual),
            Threads = Environment.ProcessorCount,
            StatementTimeout = s_longest,
            TempDirectory = folder.Path,
        }, time);
        var input = new TaskInput(session, folder);
        await inputs.AddAsync(input, plan, new JobRun("query", "direct"), plan.FinalInputs, cancellationToken);
        var path = folder.File("result.parquet");
        session.Confine(path);
        var rows = await write(session, plan, path);
        await inputs.EnsureUnchangedAsync(input, cancellationToken);
        QueryTrace.Current?.Rows = rows;
        return path;
    }
}
