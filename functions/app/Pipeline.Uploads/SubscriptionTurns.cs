using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Lets the jobs of a subscription run one at a time. Otherwise a slow job could replace the output of a later one.</summary>
internal sealed class SubscriptionTurns(JobService jobs, JobReceipts receipts, IObjectStore store)
{
    // An empty object for each dataset whose change waits for a running job.
    private const string Waiting = $"{JobReceipts.Folder}waiting/";

    private static readonly TimeSpan s_briefWait = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);

    // A job that has had the turn for so long, and does not exist, has lost its starter.
    private static readonly TimeSpan s_maxStart = TimeSpan.FromMinutes(1);

    /// <summary>Starts a job in its turn. Unless that comes soon, notes that the dataset's change waits, and returns false.</summary>
    public async Task<bool> TryStartAsync(
        DurableTaskClient client, Subscription subscription, string id, string dataset, CancellationToken ct)
    {
        var turn = new JobReceipt($"turns/{subscription.Name}.json", Accepted: true, id, [], receipts.Now);
        if (await TakeSoonAsync(client, turn, ct) is not { } etag)
        {
            await store.WriteAsync(JobFiles.Container, Waiting + dataset, new MemoryStream(), WriteCondition.None, ct);
            return false;
        }

        try
        {
            await new SubscriptionStore(jobs, store).SubmitAsync(client, subscription, id, ct);
            return true;
        }
        catch (Exception e) when (e is SpecException or DataPolicyException)
        {
            await receipts.TryWriteAsync(turn with { Accepted = false, JobId = null }, WriteCondition.IfMatch(etag), ct);
            throw;
        }
    }

    /// <summary>Takes the notes of the datasets whose changes wait. The sweep makes up for a caller that dies.</summary>
    public async Task<List<string>> TakeWaitingAsync(CancellationToken ct)
    {
        var notes = await store.ListAsync(JobFiles.Container, Waiting, ct).ToListAsync(ct);
        foreach (var note in notes) await store.DeleteAsync(note.Container, note.Path, ct);
        return notes.ConvertAll(note => note.Path[Waiting.Length..]);
    }

    // The ETag of the turn's receipt; null if another job keeps the turn.
    private async Task<string?> TakeSoonAsync(DurableTaskClient client, JobReceipt turn, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(s_briefWait);
        try
        {
            while (true)
            {
                var last = await store.FindJsonAsync<JobReceipt>(
                    JobFiles.Container, JobReceipts.Folder + turn.Source, StoredJson.Options, ct);
                if (last?.Value.JobId == turn.JobId) return last?.ETag;
                if (last?.Value is { JobId: { } other, At: var takenAt })
                {
                    var status = (await jobs.FindAsync(client, other, ct))?.Status;
                    if (status is null && receipts.Now - takenAt < s_maxStart)
                    {
                        await Task.Delay(s_pollInterval, timeout.Token);
                        continue;
                    }

                    if (SubscribedRefresh.IsActive(status)) await client.WaitForInstanceCompletionAsync(other, timeout.Token);
                }

                var condition = last is { ETag: var etag } ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent;
                if (await receipts.TryWriteAsync(turn, condition, ct) is { } taken) return taken.ETag;
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return null;
        }
    }
}
