using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Ends a job: runs the final query unless stages have written the result, commits the output, and deletes the rest.</summary>
internal sealed class FinalTask(IObjectStore store, BatchInputs inputs, BatchPublisher publisher, QueryTasks queries, DriftCheck driftCheck)
{
    private const int ParallelDeletes = 8;

    public async Task<BatchOutcome> RunAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var target = plan.Target;
        var returnsCounts = target.SummaryColumns.Count > 0;
        ReadWarnings.Add(plan.Warnings);
        ReadWarnings.Add(plan.Statement?.Notices);
        if (returnsCounts && await EndStatementAsync(plan, run, new TaskReport(), ct) is { } ended)
            return ended with { Drift = await driftCheck.RunAsync(plan, run, ct) };
        var hasQuery = !plan.StatesAreResult && target.NeedsRows;
        var report = hasQuery ? await queries.RunFinalQueryAsync(plan, run, ct) : new TaskReport();
        var drift = await driftCheck.RunAsync(plan, run, ct);
        if (returnsCounts)
        {
            await target.CommitAsync(publisher, plan, run, ct);
            return (await EndStatementAsync(plan, run, report, ct))! with { Drift = drift };
        }

        var files = plan.ResultFiles(run);
        var (rows, bytes) = await inputs.MeasureAsync(plan.Container(), files, ct);
        var columns =
            await ResultSchemas.OffloadAsync(store, run.JobId, [.. plan.Written().Select(c => new ResultColumn(c.Name, c.Type))], ct);
        await target.CommitAsync(publisher, plan, run, ct);
        if (plan.LeavesFiles)
            await RemoveAsync(JobFiles.Container, run.Folder, ct);
        return new BatchOutcome(
            report with { Rows = rows, Bytes = bytes }, columns, [.. files.Take(BatchOutcome.MaxFiles)], plan.Container(),
            plan.Score?.Model.Version, plan.StatesAreResult)
        {
            FileCount = files.Count,
            Drift = drift,
        };
    }

    /// <summary>Deletes what a job that failed has written.</summary>
    public async Task RemoveRemainsAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        await RemoveAsync(JobFiles.Container, run.Folder, ct);
        await RemoveAsync(JobFiles.Results, BatchFiles.Parts(run), ct);
        await plan.Target.AbandonAsync(publisher, run.JobId, mayStillRun: false, ct);
    }

    // The rows of a statement's query are in the table by now. Its result is their number.
    private async Task<BatchOutcome?> EndStatementAsync(BatchPlan plan, JobRun run, TaskReport report, CancellationToken ct)
    {
        if (await StatementSummary.FindAsync(store, run, plan.Target.SummaryColumns, report, ct) is not { } outcome) return null;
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
