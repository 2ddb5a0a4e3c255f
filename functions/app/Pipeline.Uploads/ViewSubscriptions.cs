using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>
/// Keeps subscribed materialized views up to date after changes that complete no upload: a stream's commits, erasures and restores. It also
/// makes up for an upload that came during a refresh, and for a refresh that lost a write conflict against a user's. Other
/// subscriptions are started here if their change has waited for a job.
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
        foreach (var subscription in all.Where(one => SubscribedRefresh.AppliesTo(one) && one.FaultAmong(all) is null))
        {
            try
            {
                await new SubscribedRefresh(jobs, receipts, store, subscription).StartIfDueAsync(client, datasets.Log, cancellationToken);
            }
            catch (Exception e) when (e is SpecException or StorageException { IsOutage: false })
            {
                logger.LogWarning("The subscription {Spec} was rejected: {Faults}", subscription.Path, e.Message);
                var faults = (e as SpecException)?.Faults ?? [new SpecFault("", e.Message)];
                await receipts.WriteAsync(SubscribedRefresh.ReceiptOf(subscription), null, faults, cancellationToken);
            }
        }

        if (!all.TrueForAll(SubscribedRefresh.AppliesTo)) await StartWaitingAsync(client, all, cancellationToken);
    }

    private async Task StartWaitingAsync(DurableTaskClient client, List<Subscription> all, CancellationToken ct)
    {
        // One that is rejected is listed as a failed job.
        var subscriptions = new Subscriptions(jobs, receipts, store, NullLogger<Subscriptions>.Instance);
        foreach (var dataset in await new SubscriptionTurns(jobs, receipts, store).TakeWaitingAsync(ct))
        {
            foreach (var manifest in (await new UploadManifests(store, datasets).FindLatestAsync(dataset, ct)).Latest)
                await subscriptions.StartMissedAsync(client, all, dataset, manifest, ct);
        }
    }
}
