using System.Text.Json.Nodes;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Starts the jobs of a subscription that only refreshes views, one at a time: of two at once, one would fail.</summary>
/// <remarks>One receipt names the last job. The next job's id follows from that receipt, so concurrent starters start one job.</remarks>
internal sealed class SubscribedRefresh(JobService jobs, JobReceipts receipts, IObjectStore store, Subscription subscription)
{
    // Any other job would repeat its work if both an upload and the timer started it.
    public static bool AppliesTo(Subscription subscription) =>
        subscription.Faults.Count == 0 && JobNode.AllIn(JsonObject.Create(SpecJson.Parse(subscription.Json))!).All(job => job.IsRefresh);

    public static string ReceiptOf(Subscription subscription) => $"{subscription.ReceiptFolder}versions.json";

    /// <summary>Starts a job, and returns its id; null if another one may have read the sources already, and has not ended.</summary>
    public async Task<string?> TryStartAsync(DurableTaskClient client, CancellationToken ct)
    {
        var (last, status) = await FindLastAsync(client, ct);
        return IsActive(status) ? null : await TryStartAfterAsync(client, last, state: null, ct);
    }

    /// <summary>Starts a job if a source has a new version, and the last job has ended.</summary>
    public async Task StartIfDueAsync(DurableTaskClient client, DeltaLog log, CancellationToken ct)
    {
        var state = await FingerprintAsync(log, subscription.Triggers, ct);
        var (last, status) = await FindLastAsync(client, ct);
        if (IsActive(status)) return;
        if (last?.SourceVersion?.StartsWith(state, StringComparison.Ordinal) == true)
        {
            if (status != JobStatus.Failed) return;
            // Once for each state of the views, so that a query that always fails is not run every minute.
            state += await FingerprintAsync(log, subscription.Writes, ct);
            if (state == last.SourceVersion) return;
        }

        await TryStartAfterAsync(client, last, state, ct);
    }

    public static bool IsActive(JobStatus? status) => status is JobStatus.Pending or JobStatus.Running or JobStatus.Suspended;

    private async Task<(JobReceipt? Receipt, JobStatus? Status)> FindLastAsync(DurableTaskClient client, CancellationToken ct)
    {
        var last = await WorkflowFiles.FindAsync<JobReceipt>(store, JobReceipts.Folder + ReceiptOf(subscription), ct);
        return (last, last?.JobId is { } id ? (await jobs.FindAsync(client, id, ct))?.Status : null);
    }

    private async Task<string?> TryStartAfterAsync(DurableTaskClient client, JobReceipt? last, string? state, CancellationToken ct)
    {
        // The receipt of a rejection has no job.
        var seed = last is { JobId: null } ? last.At.UtcTicks : 0;
        var id = $"sub-{Fingerprint.Of(subscription.Path, subscription.ETag, last?.JobId ?? "", SqlText.Number(seed))}";
        var receipt = new JobReceipt(ReceiptOf(subscription), Accepted: true, id, [], receipts.Now);
        try
        {
            await new SubscriptionStore(jobs, store).SubmitAsync(client, subscription, id, ct);
        }
        catch (Exception e) when (e is ConflictException or not (SpecException or StorageException or OperationCanceledException))
        {
            // If two instances schedule the job at the same moment, the task hub rejects one with an error of its own.
            if (e is not ConflictException && await client.GetInstanceAsync(id, ct) is null) throw;

            // Its starter may have died before the receipt, and may have seen earlier versions.
            if ((await FindLastAsync(client, ct)).Receipt?.At == last?.At) await receipts.WriteAsync(receipt, ct);
            return null;
        }

        await receipts.WriteAsync(receipt with { SourceVersion = state }, ct);
        return id;
    }

    private async Task<string> FingerprintAsync(DeltaLog log, IEnumerable<string> names, CancellationToken ct)
    {
        List<string> parts = [subscription.Path, subscription.ETag];
        foreach (var name in names)
        {
            var relation = await new RelationCatalog(store, log).FindAsync(name, ct);
            parts.Add(relation.Table is { } table ? $"{table.Metadata.Id} {SqlText.Number(table.Version)}" : relation.View?.Query ?? "");
        }

        return Fingerprint.Of(parts);
    }
}
