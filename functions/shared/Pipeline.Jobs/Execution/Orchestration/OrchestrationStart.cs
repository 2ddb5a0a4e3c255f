using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Starts orchestrations of which there is one at a time.</summary>
internal static class OrchestrationStart
{
    /// <summary>Starts an orchestration unless it runs.</summary>
    /// <returns>Whether it may still be waiting for its start: an event that comes before that is lost.</returns>
    public static async Task<bool> StartOnceAsync(this DurableTaskClient client, string orchestrator, string id, object input, CancellationToken cancellationToken)
    {
        if (await client.GetInstanceAsync(id, cancellationToken) is { IsCompleted: false } there)
            return there.RuntimeStatus == OrchestrationRuntimeStatus.Pending;
        try
        {
            await client.ScheduleNewOrchestrationInstanceAsync(orchestrator, input, new Microsoft.DurableTask.StartOrchestrationOptions(id), cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // Somebody else was first, or it is anything worse.
            if (await client.GetInstanceAsync(id, cancellationToken) is null)
                throw;
        }
        return true;
    }
}
