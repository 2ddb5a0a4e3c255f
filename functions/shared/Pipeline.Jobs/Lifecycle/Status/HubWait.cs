using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Waits for an orchestration as long as a request can. Each method returns false after that.</summary>
internal sealed class HubWait(DurableTaskClient client, TimeProvider time)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    public Task<bool> ForStartAsync(string id, CancellationToken ct) => TryAsync(token => client.WaitForInstanceStartAsync(id, token), ct);

    /// <summary>One that does not exist has ended.</summary>
    public async Task<bool> ForEndAsync(string id, CancellationToken ct) =>
        await client.GetInstanceAsync(id, getInputsAndOutputs: false, ct) is not { IsCompleted: false }
        || await TryAsync(token => client.WaitForInstanceCompletionAsync(id, token), ct);

    private async Task<bool> TryAsync(Func<CancellationToken, Task> wait, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(s_timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        try
        {
            await wait(either.Token);
            return true;
        }
        catch (Exception) when (timeout.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            return false;
        }
    }
}
