using System.Text.Json.Nodes;
using Microsoft.DurableTask.Client;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Runs a subscription again when the health of its tables is no longer what its workbook shows.</summary>
internal sealed class WorkbookRenewal(JobService jobs, DatasetCatalog datasets, JobReceipts receipts)
{
    private readonly SubscriptionStore _subscriptions = new(jobs, datasets.Store);

    /// <summary>Whether a subscription exports a workbook, and a second run over the same rows changes nothing else.</summary>
    public static bool AppliesTo(Subscription subscription)
    {
        if (subscription.LeavesBy.Count == 0) return false;
        var steps = JobNode.AllIn(JsonObject.Create(SpecJson.Parse(subscription.Json))!).ToList();
        var hasWorkbook = subscription.LeavesBy.Any(file => file.EndsWith(".xlsx", StringComparison.OrdinalIgnoreCase))
            || steps.Exists(step => SqlNames.Same(step.Export?.Options.Format ?? "", "xlsx"));
        return hasWorkbook && steps.TrueForAll(step => step.Export is not null || step.IsRefresh);
    }

    public async Task RunAsync(DurableTaskClient client, Subscription subscription, List<Subscription> all, CancellationToken ct)
    {
        if (await _subscriptions.ViewAsync(subscription, all, ct) is not { LastJobId: { } last, Error: null }) return;
        var job = await jobs.FindAsync(client, last, ct);
        if (job is { Status: not JobStatus.Completed }) return;
        var receipt = $"{subscription.ReceiptFolder}health.json";
        // A job of an earlier release, or one that has expired, has no state. Nor has one that skips its export, so that runs only once.
        if (!(await IsOutdatedAsync(last, ct) ?? (job is null || await FindJobAsync(receipt, ct) != last))) return;
        // Instances that decide this at the same time start one job.
        var id = $"sub-{Fingerprint.Of(subscription.Path, subscription.ETag, last)}";
        try
        {
            await _subscriptions.SubmitAsync(client, subscription, id, ct);
        }
        catch (ConflictException)
        {
            // The job was started, and may still lack its receipt.
        }
        catch (Exception e) when (e is SpecException or DataPolicyException)
        {
            await receipts.WriteAsync(receipt, null, (e as SpecException)?.Faults ?? [new SpecFault("", e.Message)], ct);
            return;
        }

        await receipts.WriteAsync(receipt, id, [], ct);
    }

    private async Task<string?> FindJobAsync(string receipt, CancellationToken ct) =>
        (await WorkflowFiles.FindAsync<JobReceipt>(datasets.Store, JobReceipts.Folder + receipt, ct))?.JobId;

    // The ids of a workflow's steps start with the workflow's id. Null if the job has stored no state.
    private async Task<bool?> IsOutdatedAsync(string jobId, CancellationToken ct)
    {
        var paths = await datasets.Store.ListAsync(JobFiles.Container, jobId, ct).Select(file => file.Path)
            .Where(path => path.EndsWith(ExportState.FileName, StringComparison.Ordinal)).ToListAsync(ct);
        foreach (var path in paths)
        {
            if (await ExportState.FindAsync(datasets.Store, path[..^ExportState.FileName.Length], ct) is { Health: { } shown } export
                && shown != ExportState.DigestOf(await new TableHealth(datasets, usesCache: false).FindAllAsync(export.Tables, ct)))
                return true;
        }

        return paths.Count == 0 ? null : false;
    }
}
