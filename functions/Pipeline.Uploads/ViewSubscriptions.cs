using System.Text.Json.Nodes;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>
/// Keeps subscribed materialized views up to date after changes that complete no upload: a stream's commits, erasures and restores. It also
/// makes up for a refresh that lost a write conflict.
/// </summary>
public sealed class ViewSubscriptions(
    JobService jobs, JobReceipts receipts, IObjectStore store, DatasetListing datasets, ILogger<ViewSubscriptions> logger)
{
    /// <summary>Starts each subscription that only refreshes views, if a source has a new version and its last job has ended.</summary>
    /// <remarks><c>MinuteTick</c> calls this every minute. Its own timer fires once a day.</remarks>
    [Function("RefreshSubscribedViews")]
    public async Task RunAsync(
        [TimerTrigger("30 15 3 * * *", UseMonitor = false)] TimerInfo timer, [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var all = await new SubscriptionStore(jobs, store).ListAsync(cancellationToken);
        foreach (var subscription in all.Where(one => one.Faults.Count == 0 && OnlyRefreshes(one) && one.FaultAmong(all) is null))
        {
            try
            {
                await StartAsync(client, subscription, cancellationToken);
            }
            catch (Exception e) when (e is SpecException or StorageException { IsOutage: false })
            {
                logger.LogWarning("The subscription {Spec} was rejected: {Faults}", subscription.Path, e.Message);
                var faults = (e as SpecException)?.Faults ?? [new SpecFault("", e.Message)];
                await receipts.WriteAsync(ReceiptOf(subscription), null, faults, cancellationToken);
            }
        }
    }

    private async Task StartAsync(DurableTaskClient client, Subscription subscription, CancellationToken ct)
    {
        var id = $"sub-{await FingerprintAsync(subscription, subscription.Triggers, ct)}";
        var last = (await WorkflowFiles.FindAsync<JobReceipt>(store, $"receipts/{ReceiptOf(subscription)}", ct))?.JobId;
        var status = last is null ? null : (await jobs.FindAsync(client, last, ct))?.Status;
        if (status is JobStatus.Pending or JobStatus.Running or JobStatus.Suspended) return;
        if (last?.StartsWith(id, StringComparison.Ordinal) == true)
        {
            if (status != JobStatus.Failed) return;
            // Once for each state of the views, so that a query that always fails is not run every minute.
            id += $"-{(await FingerprintAsync(subscription, subscription.Writes, ct))[..8]}";
            if (id == last) return;
        }

        // An upload may have started a refresh, and one of the two would fail with a write conflict.
        if ((await new SubscriptionStore(jobs, store).ViewAsync(subscription, [subscription], ct)).LastJobId is { } other
            && await jobs.FindAsync(client, other, ct) is { Status: JobStatus.Pending or JobStatus.Running })
            return;

        try
        {
            await new SubscriptionStore(jobs, store).SubmitAsync(client, subscription, id, ct);
        }
        catch (ConflictException)
        {
            // An earlier call started it, and ended before the receipt.
        }

        await receipts.WriteAsync(ReceiptOf(subscription), id, [], ct);
    }

    private async Task<string> FingerprintAsync(Subscription subscription, IEnumerable<string> names, CancellationToken ct)
    {
        List<string> parts = [subscription.Path, subscription.ETag];
        foreach (var name in names)
        {
            var relation = await new RelationCatalog(store, datasets.Log).FindAsync(name, ct);
            parts.Add(relation.Table is { } table ? $"{table.Metadata.Id} {SqlText.Number(table.Version)}" : relation.View?.Query ?? "");
        }

        return Fingerprint.Of(parts);
    }

    // Any other job would repeat its work after an upload, which has started it already.
    private static bool OnlyRefreshes(Subscription subscription) => JobNode.AllIn(JsonObject.Create(SpecJson.Parse(subscription.Json))!)
        .All(job => job.Statement is ViewStatement { Action: ViewAction.Refresh or ViewAction.CreateOrRefresh }
            or CatalogStatement { Action: CatalogAction.ReplaceView });

    private static string ReceiptOf(Subscription subscription) => $"{subscription.Path[..^".json".Length]}/versions.json";
}
