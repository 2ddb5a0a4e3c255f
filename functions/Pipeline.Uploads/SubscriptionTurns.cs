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

    /// <summary>Gives a job the turn. Unless the last one ends soon, notes that the dataset's change waits, and returns false.</summary>
    public async Task<bool> TryTakeAsync(
        DurableTaskClient client, Subscription subscription, string id, string dataset, CancellationToken ct)
    {
        var receipt = $"turns/{subscription.Name}.json";
        var last = (await WorkflowFiles.FindAsync<JobReceipt>(store, JobReceipts.Folder + receipt, ct))?.JobId;
        if (last == id) return true;
        if (last is not null && !await EndsSoonAsync(client, last, ct))
        {
            await store.WriteAsync(JobFiles.Container, Waiting + dataset, new MemoryStream(), WriteCondition.None, ct);
            return false;
        }

        await receipts.WriteAsync(receipt, id, [], ct);
        return true;
    }

    /// <summary>Takes the notes of the datasets whose changes wait. The sweep makes up for a caller that dies.</summary>
    public async Task<List<string>> TakeWaitingAsync(CancellationToken ct)
    {
        var notes = await store.ListAsync(JobFiles.Container, Waiting, ct).ToListAsync(ct);
        foreach (var note in notes) await store.DeleteAsync(note.Container, note.Path, ct);
        return notes.ConvertAll(note => note.Path[Waiting.Length..]);
    }

    private async Task<bool> EndsSoonAsync(DurableTaskClient client, string id, CancellationToken ct)
    {
        if (!SubscribedRefresh.IsActive((await jobs.FindAsync(client, id, ct))?.Status)) return true;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(s_briefWait);
        try
        {
            await client.WaitForInstanceCompletionAsync(id, timeout.Token);
            return true;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return false;
        }
    }
}
