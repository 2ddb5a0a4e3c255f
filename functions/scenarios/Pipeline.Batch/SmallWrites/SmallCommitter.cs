using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Commits the files that a <see cref="SmallWriter"/> has recorded in a plan. Each method may run twice.</summary>
internal sealed class SmallCommitter(BatchPublisher publisher)
{
    private readonly IObjectStore _store = publisher.Store;

    /// <summary>Whether a plan's files are still there. An attempt whose commit was rejected has deleted them.</summary>
    public async Task<bool> HasFilesAsync(BatchPlan plan, CancellationToken ct)
    {
        var paths = plan.WrittenRows!.Changes.Added.Select(file => DeltaPath.ToObject(plan.Output!.Dataset, file.Path)).ToList();
        var found = await Concurrent.SelectAsync(paths, path => _store.FindAsync(DatasetFolders.Container, path, ct), ct);
        return !found.Contains(null);
    }

    /// <summary>Commits them, and then notifies the table's subscribers while it stores the job's result.</summary>
    public async Task<BatchOutcome> CommitAsync(BatchPlan plan, JobRun run, FirstAttempt? first, CancellationToken ct)
    {
        var (report, dataset) = (plan.WrittenRows!.Report, plan.Output!.Dataset);
        ReadWarnings.Add(report.Warnings);
        var resolved = first?.Resolved ?? publisher.Datasets.Relations.ForStatement();
        try
        {
            var commit = await ((ISmallWriteTarget)plan.Target).CommitFilesAsync(publisher, plan, run, resolved, ct);
            var summary = StatementSummary.WriteAsync(publisher.Datasets, plan, run, commit.Summary, report, ct);
            await Task.WhenAll(summary, commit.Notifies ? NotifyAsync() : Task.CompletedTask);
            return await summary;
        }
        finally
        {
            await resolved.Cleanup;
        }

        Task NotifyAsync() => first is null
            ? publisher.Tables.NotifyAsync(dataset, ct)
            : publisher.Datasets.Log.Committer.NotifyAsync(dataset, first.Marker, ct);
    }

    /// <summary>Notifies the subscribers for an earlier attempt, which may have stored only the result.</summary>
    public async Task NotifyAgainAsync(BatchPlan plan, CancellationToken ct)
    {
        if (await publisher.Tables.FindLogAsync(plan.Output!.Dataset, ct) is not null)
            await publisher.Tables.NotifyAsync(plan.Output.Dataset, ct);
    }
}
