using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Ends a job: runs the final query unless stages have written the result, commits the output, and deletes the rest.</summary>
internal sealed class FinalTask(IObjectStore store, BatchInputs inputs, BatchPublisher publisher, QueryTasks queries, DriftCheck driftCheck)
{
    private const int ParallelDeletes = 8;

    private readonly SmallCommitter _small = new(publisher);

    public async Task<BatchOutcome> RunAsync(BatchPlan plan, JobRun run, FirstAttempt? first, CancellationToken ct) =>
        await EndAsync(plan, run, first, ct) with { VersionsRead = OutputReads.VersionsOf(plan) };

    private async Task<BatchOutcome> EndAsync(BatchPlan plan, JobRun run, FirstAttempt? first, CancellationToken ct)
    {
        ReadWarnings.Add(plan.Statement?.Notices);
        var summary = plan.Target.SummaryColumns;
        var outcome = new BatchOutcome(new TaskReport(), [.. summary.Select(column => new ResultColumn(column.Name, column.Type))], []);
        var commit = CommitTracker.Start();
        try
        {
            if (plan.Statement?.Returning is { } returned)
                return await returned.ReplaceSummaryAsync(publisher, run, await RunOnceAsync(), ct);
            if (summary.Count > 0) return await RunOnceAsync();
            try
            {
                outcome = await WriteResultAsync(plan, run, first?.Result, ct);
                await plan.Target.CommitAsync(publisher, plan, run, ct);
            }
            catch (Exception) when (!commit.HasCommitted && !ct.IsCancellationRequested)
            {
                if (!await IsInFormerTableAsync(plan, run, ct)) throw;
            }

            if (plan.Target is not ResultTarget) CommitTracker.MarkCommitted();
            if (plan.LeavesFiles) await RemoveAsync(JobFiles.Container, run.Folder, ct);
            return outcome;
        }
        catch (Exception e) when (commit.HasCommitted && AfterCommit.IsOutage(e))
        {
            if (plan.Statement?.Timing is not null)
                ReadWarnings.Add(["The schedule and the freshness target may not be set. Check them with SHOW CREATE TABLE."]);
            ReadWarnings.Add([AfterCommit.Warning("job", e)]);
            return outcome with { IsUnfinished = true };
        }

        async Task<BatchOutcome> RunOnceAsync()
        {
            try
            {
                return await RunStatementAsync(plan, run, first, ct);
            }
            catch (Exception) when (!commit.HasCommitted && !ct.IsCancellationRequested)
            {
                if (!await IsInFormerTableAsync(plan, run, ct)) throw;
            }

            var values = await plan.Target.SummarizeEarlierAsync(publisher, plan, run, ct);
            var ended = await StatementSummary.WriteAsync(publisher.Datasets, plan, run, values, new TaskReport(), ct);
            await RemoveRowsAsync(plan, run, ct);
            return ended;
        }
    }

    /// <summary>Deletes what a job that failed has written.</summary>
    public async Task RemoveRemainsAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        await RemoveAsync(JobFiles.Container, run.Folder, ct);
        await RemoveAsync(JobFiles.Results, BatchFiles.Parts(run), ct);
        await plan.Target.AbandonAsync(publisher, run.JobId, mayStillRun: false, ct);
    }

    // Whatever has stopped an attempt is no failure if an earlier one has committed, and its table was then renamed or dropped.
    private async Task<bool> IsInFormerTableAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        try
        {
            if (plan.TargetLog is not { } log || !await log.KeyOf(run).IsInFormerTableAsync(store, publisher.Datasets.Log, ct))
                return false;
        }
        catch (StorageException e) when (e is DeltaException or DataPolicyException)
        {
            return false; // The attempt's own error says that the log cannot be read.
        }

        CommitTracker.MarkCommitted();
        return true;
    }

    private async Task<TaskReport> RunQueryAsync(BatchPlan plan, JobRun run, CancellationToken ct) =>
        !plan.StatesAreResult && plan.Target.NeedsRows ? await queries.RunFinalQueryAsync(plan, run, ct) : new TaskReport();

    private async Task<BatchOutcome> WriteResultAsync(BatchPlan plan, JobRun run, AttemptResult? attempt, CancellationToken ct)
    {
        var stored = attempt is null ? null : await attempt.TryStoreAsync(store, plan, run, ct);
        var report = stored ?? await RunQueryAsync(plan, run, ct);
        var drift = await driftCheck.RunAsync(plan, run, ct);
        var files = plan.ResultFiles(run);
        var (rows, bytes) = stored is null ? await inputs.MeasureAsync(plan.Container(), files, ct) : (stored.Rows, stored.Bytes);
        var columns =
            await ResultSchemas.OffloadAsync(store, run.JobId, [.. plan.Written().Select(c => new ResultColumn(c.Name, c.Type))], ct);
        return new BatchOutcome(
            report with { Rows = rows, Bytes = bytes }, columns, [.. files.Take(BatchOutcome.MaxFiles)], plan.Container(),
            plan.Score?.Model.Version, plan.StatesAreResult)
        {
            FileCount = files.Count,
            Drift = drift,
        };
    }

    private async Task<BatchOutcome> RunStatementAsync(BatchPlan plan, JobRun run, FirstAttempt? first, CancellationToken ct)
    {
        if (first is null && await StatementSummary.FindAsync(publisher.Datasets, plan, run, new TaskReport(), ct) is { } ended)
        {
            if (plan.WrittenRows is not null) await _small.NotifyAgainAsync(plan, ct);
            await RemoveRowsAsync(plan, run, ct);
            return ended with { Drift = await driftCheck.RunAsync(plan, run, ct) };
        }

        if (plan.WrittenRows is not null && (first is not null || await _small.HasFilesAsync(plan, ct)))
            return await _small.CommitAsync(plan, run, first, ct);
        var report = await RunQueryAsync(plan, run, ct);
        var drift = await driftCheck.RunAsync(plan, run, ct);
        if (plan.Statement?.Returning is { } returned) await returned.WriteAsync(publisher, plan, run, ct);
        var values = await plan.Target.CommitAsync(publisher, plan, run, ct);
        var outcome = await StatementSummary.WriteAsync(publisher.Datasets, plan, run, values, report, ct);
        await RemoveRowsAsync(plan, run, ct);
        return outcome with { Drift = drift };
    }

    // The rows of a statement's query are in the table by now. Its result is their number.
    private async Task RemoveRowsAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        if (plan.Target.NeedsRows) await RemoveAsync(JobFiles.Results, $"{BatchFiles.Parts(run)}part-", ct);
        if (plan.LeavesFiles) await RemoveAsync(JobFiles.Container, run.Folder, ct);
    }

    // The plan and lists of files stay: they are small, and an attempt that comes late finds by them that all is done.
    private Task RemoveAsync(string container, string folder, CancellationToken ct) => Parallel.ForEachAsync(
        store.ListAsync(container, folder, ct).Where(file => !file.Path.EndsWith(".json", StringComparison.Ordinal)
            || file.Path.StartsWith(folder + PlanOutline.Name, StringComparison.Ordinal)),
        new ParallelOptions { MaxDegreeOfParallelism = ParallelDeletes, CancellationToken = ct },
        async (file, token) => await store.DeleteAsync(container, file.Path, token));
}
