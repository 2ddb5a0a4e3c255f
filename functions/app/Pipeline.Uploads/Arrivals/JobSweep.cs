using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Starts the jobs that no notification has started: specs in the inbox, and subscriptions to a dataset's last upload.</summary>
internal sealed partial class JobSweep(
    InboxFunctions inbox, Subscriptions subscriptions, UploadManifests manifests, JobService jobs, IObjectStore store,
    IConfiguration configuration, TimeProvider time, ILogger<JobSweep> logger)
{
    /// <returns>The number of listed objects.</returns>
    public async Task<long> RunAsync(DurableTaskClient client, DateTimeOffset cutoff, CancellationToken ct) =>
        await SweepInboxAsync(client, cutoff, ct) + await SweepSubscriptionsAsync(client, cutoff, ct);

    private async Task<long> SweepInboxAsync(DurableTaskClient client, DateTimeOffset cutoff, CancellationToken ct)
    {
        var specs = await store.ListSortedAsync(JobFiles.Container, InboxFunctions.Folder, ct).ToListAsync(ct);
        if (specs.Count == 0) return 0;
        var index = await ReceiptIndex.ReadAsync(new ArrivalState(store), "inbox", ct);
        foreach (var spec in specs.Where(spec => IsRecent(spec) && !index.Contains(spec)).OrderBy(spec => spec.LastModified))
        {
            await TryAsync(spec.Path, async () =>
            {
                await inbox.TakeAsync(client, spec, isOutdated: spec.LastModified < cutoff, ct);
                index.Add(spec);
            }, ct);
        }

        await index.SaveAsync(ct);
        return specs.Count;
    }

    private async Task<long> SweepSubscriptionsAsync(DurableTaskClient client, DateTimeOffset cutoff, CancellationToken ct)
    {
        var all = await new SubscriptionStore(jobs, store).ListAsync(ct);
        var objects = 0L;
        var triggers = all.SelectMany(subscription => subscription.Triggers).Distinct();
        foreach (var dataset in triggers.Where(name => !ProbeDataset.IsSkipped(name, configuration)))
        {
            await TryAsync(dataset, async () =>
            {
                var (count, latest) = await manifests.FindLatestAsync(dataset, ct);
                objects += count;
                foreach (var manifest in latest.Where(manifest => IsRecent(manifest) && manifest.LastModified >= cutoff))
                    await subscriptions.StartMissedAsync(client, all, dataset, manifest, ct);
                var subscribed = all.Where(one => one.Triggers.Contains(dataset)).Min(one => one.StoredAt);
                var announced = latest.Select(manifest => manifest.LastModified).Append(subscribed).Append(cutoff).Max();
                // A manifest that has expired must not be written again. The times of blobs are whole seconds.
                var since = new[] { announced.AddSeconds(1), time.GetUtcNow() - ArrivalState.ReceiptLifetime }.Max();
                await manifests.AnnounceUnmarkedAsync(dataset, since, time.GetUtcNow(), ct);
            }, ct);
        }

        return objects;
    }

    private bool IsRecent(ObjectInfo blob) => time.GetUtcNow() - blob.LastModified < ArrivalState.ReceiptLifetime;

    private async Task TryAsync(string subject, Func<Task> start, CancellationToken ct)
    {
        try
        {
            await start();
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            LogNotStarted(subject, e.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Could not start the job of '{Subject}'; the next sweep retries. {Reason}")]
    private partial void LogNotStarted(string subject, string reason);
}
