using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Ends a job: runs the final query unless stages have written the result, commits the output, and deletes the rest.</summary>
internal sealed class FinalTask(IObjectStore store, BatchInputs inputs, BatchPublisher publisher, QueryTasks queries, TaskSessions sessions)
{
    private const int ParallelDeletes = 8;

    public async Task<BatchOutcome> RunAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var returnsCounts = plan.Statement is not null || plan.Export is not null;
        ReadWarnings.Add(plan.Statement?.Notices);
        if (returnsCounts && await EndStatementAsync(plan, run, new TaskReport(), ct) is { } ended)
            return ended;
        var hasQuery = !plan.StatesAreResult && plan is not { Statement: not null, Output: null };
        var report = hasQuery ? await queries.RunFinalQueryAsync(plan, run, ct) : new TaskReport();
        sessions.Close(run);
        // First, so that no rows leave without a record.
        if ((plan.Export?.ToString() ?? plan.Sink?.ToString()) is { } destination && plan.Sources is { Count: > 0 } sources)
            await new ExportRecord(destination, sources).WriteAsync(store, ct);
        if (returnsCounts)
        {
            await (await CommitStatementAsync(plan, run, ct)).WriteAsync(store, plan, run, ct);
            return (await EndStatementAsync(plan, run, report, ct))!;
        }

        var files = plan.ResultFiles(run);
        var (rows, bytes) = await inputs.MeasureAsync(plan.Container(), files, ct);
        var columns =
            await ResultSchemas.OffloadAsync(store, run.JobId, [.. plan.Written().Select(c => new ResultColumn(c.Name, c.Type))], ct);
        // First, as a retry repeats it harmlessly, while a dataset's commit ends the job.
        if (plan.Sink is { } sink)
            await inputs.UpsertResultAsync(plan, sink, files, ct);
        if (plan.Output is { } output)
            await publisher.PublishAsync(plan, run, output, files, ct);
        if (plan.LeavesFiles)
            await RemoveAsync(JobFiles.Container, run.Folder, ct);
        return new BatchOutcome(
            report with { Rows = rows, Bytes = bytes }, columns, [.. files.Take(BatchOutcome.MaxFiles)], plan.Container(),
            plan.Score?.Model.Version, plan.StatesAreResult)
        {
            FileCount = files.Count,
        };
    }

    /// <summary>Deletes what a job that failed has written.</summary>
    public async Task RemoveRemainsAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        sessions.Close(run);
        await RemoveAsync(JobFiles.Container, run.Folder, ct);
        await RemoveAsync(JobFiles.Results, BatchFiles.Parts(run), ct);
        if (plan.Output is { } output)
            await publisher.RemoveAsync(output, run.JobId, plan.KeepsCommit, ct);
        if (plan.Graph is [.., CompactStage])
            await publisher.Optimizer.AbandonAsync(plan.Statement!.Command!.Statement.Target, run.JobId, mayStillRun: false, ct);
    }

    private async Task<StatementResult> CommitStatementAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        if (plan.Export is { } export) return await inputs.ExportResultAsync(plan, export, plan.ResultFiles(run), publisher.Exports, ct);
        if (plan.Output is not { } output)
        {
            await publisher.Checks.GuardAsync(plan, null, ct);
            return plan.Graph is [.., CompactStage] ? await publisher.Optimizer.CommitAsync(plan, run, ct)
                : await publisher.Commands.RunAsync(plan.Statement!, run, ct);
        }

        if (output.Mode == BatchOutputSpec.Change)
            return await publisher.Changes.PublishAsync(plan, run, ct);
        var files = plan.ResultFiles(run);
        var (rows, _) = await inputs.MeasureAsync(plan.Container(), files, ct);
        await publisher.PublishAsync(plan, run, output, files, ct);
        return new StatementResult(rows, 0, 0, (await publisher.Tables.FindLogAsync(output.Dataset, ct))?.Version);
    }

    // The rows of a statement's query are in the table by now. Its result is their number.
    private async Task<BatchOutcome?> EndStatementAsync(BatchPlan plan, JobRun run, TaskReport report, CancellationToken ct)
    {
        if (await StatementResult.FindAsync(store, plan, run, report, ct) is not { } outcome) return null;
        await RemoveAsync(JobFiles.Results, $"{BatchFiles.Parts(run)}part-", ct);
        if (plan.LeavesFiles) await RemoveAsync(JobFiles.Container, run.Folder, ct);
        return outcome;
    }

    // The plan and lists of files stay: they are small, and an attempt that comes late finds by them that all is done.
    private Task RemoveAsync(string container, string folder, CancellationToken ct) => Parallel.ForEachAsync(
        store.ListAsync(container, folder, ct).Where(file => !file.Path.EndsWith(".json", StringComparison.Ordinal)),
        new ParallelOptions { MaxDegreeOfParallelism = ParallelDeletes, CancellationToken = ct },
        async (file, token) => await store.DeleteAsync(container, file.Path, token));
}
