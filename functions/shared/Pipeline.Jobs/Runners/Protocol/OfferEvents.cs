using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Sends updates of offers to the orchestrations that wait for them.</summary>
internal static class OfferEvents
{
    /// <exception cref="UnavailableException">The orchestration still runs, but has not got the update.</exception>
    public static async Task SendAsync(this DurableTaskClient client, OfferedTask task, OfferUpdate update, CancellationToken ct)
    {
        try
        {
            await client.RaiseEventAsync(task.InstanceId, OfferUpdate.Event, update, ct);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // Each task hub reports an orchestration that has ended in its own way.
            if (await client.GetInstanceAsync(task.InstanceId, ct) is { IsCompleted: false })
                throw new UnavailableException(ProblemTypes.StorageUnavailable, "The task hub is unavailable.");
        }
    }

    /// <summary>The same for an update that the orchestration's next check would find anyway.</summary>
    public static async Task NotifyAsync(this DurableTaskClient client, OfferedTask task, OfferUpdate update, CancellationToken ct) =>
        await client.SendAsync(task, update, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
