using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Answers queries at once and without a job, where they read little enough.</summary>
public sealed class DirectQueries(BatchPlanner planner, BatchInputs inputs, TimeProvider time) : IDisposable
{
    // What one task reads within a second or two. A request may take minutes, but who waits for it wants progress by then.
    private const long MostBytes = 64 << 20;

    // A query that has too few rows for its LIMIT runs again over so many times the row groups.
    private const int Widening = 4;
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(20);

    /// <summary>The memory that all running queries share.</summary>
    internal QueryMemory Memory { get; init; } = new(QueryMemory.DefaultLimit, time);

    /// <summary>Has recent results; null for none.</summary>
    internal QueryCache? Cache { get; init; }

    /// <summary>Reads the results of the jobs that the cache knows; null without a cache.</summary>
    internal JobResultReader? Results { get; init; }

    /// <inheritdoc/>
    public void Dispose() => Memory.Dispose();

    /// <summary>The columns of a query's result.</summary>
    /// <exception cref="SpecException">The query is wrong, or is a statement.</exception>
    internal async Task<IReadOnlyList<ResultColumn>> DescribeAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var read = BatchSpec.Read(spec);
        if (!read.Handler.IsQuery && read.Statement?.Returning is null)
            throw new SpecException("/query", "Only a SELECT can be described, or a statement with RETURNING.");
        // As one task, which takes the least planning.
        spec.Keep(read with { Options = read.Options with { TaskSize = long.MaxValue / 4, ShufflePartitions = null } });
        var job = await planner.LowerAsync(spec, cancellationToken) with { IsOnlyDescribed = true };
        var plan = await planner.PlanAsync(job, null, cancellationToken);
        return [.. (plan.Statement?.Returning?.Columns ?? plan.Written()).Select(c => new ResultColumn(c.Name, c.Type))];
    }

    /// <summary>Opens a query's tables and inlines its views, once for a spec; null if it is a statement or has a function.</summary>
    internal async Task<LoweredJob?> LowerAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        if (spec.Find<LoweredJob>() is { } known) return known;
        var read = spec.Once(BatchSpec.Read);
        if (!read.Handler.IsQuery || read.Apply is not null) return null;
        spec.Keep(read with { Options = read.Options with { TaskSize = MostBytes } });
        var job = await planner.LowerAsync(spec, cancellationToken);
        spec.Keep(job);
        return job;
    }

    /// <summary>Runs a query; null if it has to be a job. The spec keeps its plan.</summary>
    /// <exception cref="SpecException">It is not valid, or fails.</exception>
    internal async Task<QueryAnswer?> TryAnswerAsync(JobSpec spec, AnswerForm form, CancellationToken cancellationToken)
    {
        if (await LowerAsync(spec, cancellationToken) is not { } job) return null;
        job = job with { SkipsPruning = job.IsSmallAndLocal(MostBytes) };
        for (var rowGroups = 1; ; rowGroups *= Widening)
        {
            var plan = await planner.PlanAsync(job with { FirstRowGroups = rowGroups }, null, cancellationToken);
            spec.Keep(plan);
            var answer = await TryRunAsync(plan, form, cancellationToken);
            if (answer is null || !(answer.RowCount < plan.CompleteAt)) return answer;
            if (answer is StreamedAnswer incomplete) await incomplete.Content.DisposeAsync();
        }
    }

    private async Task<QueryAnswer?> TryRunAsync(BatchPlan plan, AnswerForm form, CancellationToken cancellationToken)
    {
        if (plan.Stages.Count > 0 || plan.Target is not ResultTarget || plan.Score is not null) return null;
        var bytes = plan.FilesOf(plan.FinalInputs).Sum(f => f.Bytes);
        if (bytes > MostBytes) return null;
        using var memory = await Memory.TryReserveAsync(bytes, cancellationToken);
        if (memory is null) return null;
        var folder = TaskFolder.Create();
        QueryAnswer? answer = null;
        try
        {
            return answer = await RunAsync(plan, form, folder, memory, cancellationToken);
        }
        catch (Exception e) when (e is SqlTimeoutException or SqlMemoryException)
        {
            return null;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested && e is not (SpecException or ConflictException)
            && JobFaults.Describe(e, "query") is not null)
        {
            throw new SpecException("/query", e);
        }
        finally
        {
            // A file has taken over its folder.
            if (answer is null or RowsAnswer) folder.Dispose();
        }
    }

    private static async Task<QueryAnswer> ConvertAsync(OpenResult table, ResultFormat format, AnswerForm form, CancellationToken ct)
    {
        try
        {
            return QueryAnswer.Of(await table.WriteAsync(format, form.IsForExcel, form.Top, ct), format);
        }
        catch
        {
            table.Dispose();
            throw;
        }
    }

    private async Task<QueryAnswer> RunAsync(
        BatchPlan plan, AnswerForm form, TaskFolder folder, QueryMemory.Reservation memory, CancellationToken ct)
    {
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions
        {
            MemoryLimitBytes = memory.Bytes,
            SpillLimitBytes = memory.ShareOf(SpillLimit.Usual),
            Threads = Environment.ProcessorCount,
            StatementTimeout = s_longest,
            TempDirectory = folder.Path,
        }, time);
        var input = new TaskInput(session, folder) { UsesCache = true };
        await inputs.AddAsync(input, plan, new JobRun("query", "direct"), plan.FinalInputs, ct);
        var path = folder.File("result");
        session.Confine(path);
        var sql = session.WithTables(plan.FinalSql);
        List<ResultColumn> columns = [.. plan.ResultColumns.Select(c => new ResultColumn(c.Name, c.Type))];

        // Most results fit into a page. The others are written to a file, which tells how many rows they have.
        if (form.Format is null && await OpenResult.TryReadAllAsync(session, sql, columns, (int)form.Top!, ct) is { } all)
        {
            await inputs.EnsureUnchangedAsync(input, ct);
            return new RowsAnswer(new JobResult(columns, all, all.Count, [])) { RowCount = all.Count };
        }

        var isArrow = form is { Format: ResultFormat.Arrow, Top: null };
        var rows = isArrow ? await session.WriteArrowAsync(sql, plan.ResultColumns, path, ct)
            : await session.WriteResultAsync(sql, plan.ResultColumns, path, "snappy", [], ct);
        await inputs.EnsureUnchangedAsync(input, ct);
        var answer = form.Format switch
        {
            null =>
                new RowsAnswer(new JobResult(columns, await OpenResult.ReadAsync(columns, [new(path)], 0, (int)form.Top!, ct), rows, [])),
            _ when isArrow => QueryAnswer.Of(new ResultStream(path, 0, folder), ResultFormat.Arrow),
            { } format => await ConvertAsync(OpenResult.Open(folder, columns, [new(path)]), format, form, ct),
        };
        return answer with { RowCount = rows };
    }
}
