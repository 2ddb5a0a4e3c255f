using System.Text.Json;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Starts the jobs whose specs, in <c>jobs/subscriptions/</c>, read a dataset that has new data.</summary>
public sealed class Subscriptions(JobService jobs, JobReceipts receipts, IObjectStore store, ILogger<Subscriptions> logger)
{
    /// <summary>Starts the jobs, each once for the same data: its id is derived from what the dataset holds.</summary>
    [Function("SubscribedJobs")]
    public async Task RunAsync(
        [BlobTrigger("jobs/uploads/{name}", Connection = ObjectStoreFactory.DataAccount, Source = BlobTriggerSource.EventGrid)] string content,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var upload = JsonSerializer.Deserialize<UploadManifest>(content, StoredJson.Options)
            ?? throw new InvalidDataException($"The manifest jobs/uploads/{name} is empty. Upload the dataset's _SUCCESS marker again to have it rewritten.");
        var all = await new SubscriptionStore(jobs, store).ListAsync(cancellationToken);
        var manifest = all.Count == 0 ? null : await store.FindAsync(JobFiles.Container, $"uploads/{name}", cancellationToken);
        foreach (var subscription in all)
        {
            if (manifest is not { IsRestored: true } || await IsDueAsync(subscription, upload, manifest, cancellationToken))
                await StartAsync(client, subscription, all, upload, cancellationToken);
        }
    }

    /// <summary>Starts the subscriptions that existed when a manifest was written, and have no receipt for it.</summary>
    internal async Task StartMissedAsync(
        DurableTaskClient client, List<Subscription> all, string dataset, ObjectInfo manifest, CancellationToken ct)
    {
        var upload = await store.ReadJsonAsync<UploadManifest>(manifest.Container, manifest.Path, StoredJson.Options, ct);
        foreach (var subscription in all.Where(subscription => subscription.Triggers.Contains(dataset)))
        {
            if (await IsDueAsync(subscription, upload, manifest, ct)) await StartAsync(client, subscription, all, upload, ct);
        }
    }

    // A subscription that is edited is another job for the same data.
    private static (string Id, string Receipt) JobOf(Subscription subscription, UploadManifest upload)
    {
        var fingerprint = Fingerprint.Of(subscription.Path, subscription.ETag, upload.Fingerprint);
        return ($"sub-{fingerprint}", $"{subscription.ReceiptFolder}{fingerprint}.json");
    }

    // After a restore, every upload of the past is reported again.
    private async Task<bool> IsDueAsync(Subscription subscription, UploadManifest upload, ObjectInfo manifest, CancellationToken ct) =>
        (await store.FindAsync(JobFiles.Container, subscription.Path, ct))?.LastModified <= manifest.LastModified
        && await receipts.WrittenAtAsync(JobOf(subscription, upload).Receipt, ct) is null;

    private async Task StartAsync(
        DurableTaskClient client, Subscription subscription, List<Subscription> all, UploadManifest upload,
        CancellationToken cancellationToken)
    {
        var (id, receipt) = JobOf(subscription, upload);
        try
        {
            if (subscription.Faults.Count > 0)
                throw new SpecException(subscription.Faults);
            if (!(subscription.Triggers.Count > 0 ? subscription.Triggers : subscription.Reads).Contains(upload.Dataset))
                return;
            if (subscription.FaultAmong(all) is { } loop)
                throw new SpecException([loop]);
            if (await SubmitAsync() is { } started) await receipts.WriteAsync(receipt, started, [], cancellationToken);
        }
        catch (ConflictException)
        {
            // Started already, for the same data. Whoever did that may have died before the receipt.
            if (await receipts.WrittenAtAsync(receipt, cancellationToken) is null)
                await receipts.WriteAsync(receipt, id, [], cancellationToken);
        }
        catch (DataPolicyException e)
        {
            logger.LogWarning("The spec {Spec} was rejected: {Reason}", subscription.Path, e.Message);
            await RejectAsync([new SpecFault("", e.Message)]);
        }
        catch (SpecException e)
        {
            logger.LogWarning("The subscription {Spec} was rejected: {Faults}", subscription.Path, e.Message);
            await RejectAsync(e.Faults);
        }

        // A job that must wait for another gets no receipt, so that it is started later.
        async Task<string?> SubmitAsync()
        {
            if (SubscribedRefresh.AppliesTo(subscription))
            {
                return await receipts.WrittenAtAsync(receipt, cancellationToken) is not null ? null
                    : await new SubscribedRefresh(jobs, receipts, store, subscription).TryStartAsync(client, cancellationToken);
            }

            var turns = new SubscriptionTurns(jobs, receipts, store);
            if (await receipts.WrittenAtAsync(receipt, cancellationToken) is null)
                return await turns.TryStartAsync(client, subscription, id, upload.Dataset, cancellationToken) ? id : null;
            await new SubscriptionStore(jobs, store).SubmitAsync(client, subscription, id, cancellationToken);
            return id;
        }

        async Task RejectAsync(IReadOnlyList<SpecFault> faults)
        {
            // A spec that cannot be read has no triggers, so every upload comes here. It gets one job for all of them.
            var failed = $"sub-{Fingerprint.Of(subscription.Path, subscription.ETag, subscription.Faults.Count > 0 ? "" : id)}";
            await new SubscriptionStore(jobs, store).ListAsFailedAsync(client, subscription, failed, receipts.Now, cancellationToken);
            await receipts.WriteAsync(receipt, null, faults, cancellationToken);
        }
    }
}
