using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Runs an import: plan, the parts of all files at the same time, and one commit. A file whose parts do not fit together is read anew as a whole.</summary>
public static class ImportOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "ImportJob";

    /// <summary>The metric that counts the files whose preview has a hint, such as the century of two-digit years.</summary>
    internal const string FilesWithHints = "filesWithHints";

    private const int ParallelParts = 64;

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var first = context.StartRun(job);
        var run = first.Run;
        var (progress, filesWithHints) = (new JobProgress("plan"), 0);
        IReadOnlyList<string>? warnings = null;
        context.SetCustomStatus(new JobState(progress));
        var shape = await CallAsync<ImportShape>(nameof(ImportActivities.PlanImport), first, s => s.Error);

        progress = new JobProgress("read", 1, 2, 0, shape.Parts.Sum());
        var parts = shape.Parts.SelectMany((count, file) => Enumerable.Range(0, count).Select(part => new ImportPart(job.Id, run, file, part))).ToList();
        var reports = new ImportReport[parts.Count];
        var slots = new JobSlots(context, job.Share, job.FirstWindow);
        var width = Math.Min(parts.Count, ParallelParts);
        var error = await FanOut.RunAsync<JobError?>(
            parts.Count, ParallelParts, null, async i => (reports[i] = await slots.RunAsync(width, () => ReadAsync(parts[i]))).Error,
            (a, b) => a ?? b, e => e is not null, _ => { });
        await slots.ReleaseAsync();
        if (error is not null) throw context.Fail(progress, error);

        var whole = shape.Parts.Index().Where(f => f.Item > 1 && !FitTogether([.. reports.Where((_, i) => parts[i].File == f.Index)])).Select(f => f.Index).ToList();
        foreach (var file in whole)
        {
            if ((await ReadAsync(new ImportPart(job.Id, run, file, -1))).Error is { } odd) throw context.Fail(progress, odd);
        }

        progress = progress with { Stage = "commit", StageNumber = 2 };
        context.SetCustomStatus(new JobState(progress));
        var commit = new ImportCommit(job.Id, run, whole);
        var outcome = await CallAsync<ImportOutcome>(nameof(ImportActivities.CommitImport), commit, o => o.Error);
        if (outcome.Outage is not null)
        {
            var last = await context.RetryAfterCommitAsync(
                nameof(ImportActivities.CommitImport), commit, outcome, retried => retried is { Outage: null, Error: null });
            // Only the attempt that committed knows what it has replaced.
            outcome = last with { Summary = outcome.Summary };
            if (last.Outage is { } outage) warnings = ReadWarnings.Join([outage], warnings);
        }

        return new JobOutput(outcome.Columns, DatasetFolders.Container, [.. outcome.Files.Take(100)],
            outcome.FileCount ?? outcome.Files.Count, outcome.Rows, outcome.Bytes,
            new Dictionary<string, long>
            {
                ["tasks"] = parts.Count,
                ["bytesRead"] = progress.BytesRead,
                [FilesWithHints] = filesWithHints,
                [UploadSummary.RowsRemovedMetric] = outcome.Summary?.RowsRemoved ?? 0,
            })
        {
            Warnings = ReadWarnings.Join(outcome.Summary?.Warnings is { Count: > 0 } changes ? changes : null, warnings),
        };

        async Task<ImportReport> ReadAsync(ImportPart part)
        {
            ImportReport report;
            try
            {
                report = await context.CallActivityAsync<ImportReport>(nameof(ImportActivities.ReadImport), part, JobOrchestration.Retries);
            }
            catch (TaskFailedException e)
            {
                report = new ImportReport(Error: JobOrchestration.ErrorOf(e, "read"));
            }

            filesWithHints += report.HasHint ? 1 : 0;
            warnings = ReadWarnings.Join(warnings, report.Warnings);
            progress = progress with { TasksDone = progress.TasksDone + 1, RowsRead = progress.RowsRead + report.Rows, BytesRead = progress.BytesRead + report.Bytes };
            context.SetCustomStatus(new JobState(progress));
            return report;
        }

        async Task<T> CallAsync<T>(string activity, object input, Func<T, JobError?> errorOf)
        {
            try
            {
                var result = await context.CallActivityAsync<T>(activity, input, JobOrchestration.Retries);
                return errorOf(result) is { } refused ? throw context.Fail(progress, refused) : result;
            }
            catch (TaskFailedException e)
            {
                throw context.Fail(progress, JobOrchestration.ErrorOf(e, progress.Stage));
            }
        }
    }

    // Each part finds its first row by itself; that it found the right one shows where the part before ends.
    private static bool FitTogether(IReadOnlyList<ImportReport> parts) => !parts.Any(p => p.IsOdd) && parts.Zip(parts.Skip(1)).All(p => p.First.End == p.Second.Start);
}
