namespace Pipeline.Batch;

/// <summary>Ends an attempt of a task once another attempt has finished it: orchestrations start a task a second time if it takes far longer than its
/// peers (see <see cref="PeerProgress"/>), and cannot reach the first attempt.</summary>
internal static class OvertakenTask
{
    /// <summary>When an attempt looks first, and how often: none is overtaken sooner.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>Runs an attempt.</summary>
    /// <param name="work">The task. Where its output is there already, it says so at once.</param>
    /// <param name="isFinished">Whether the output is there.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    public static async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> work, Func<CancellationToken, Task<bool>> isFinished, TimeProvider time, CancellationToken cancellationToken)
    {
        using var overtaken = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var done = new CancellationTokenSource();
        var watch = WatchAsync();
        try
        {
            return await work(overtaken.Token);
        }
        catch (OperationCanceledException) when (overtaken.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return await work(cancellationToken);
        }
        finally
        {
            await done.CancelAsync();
            await watch;
        }

        async Task WatchAsync()
        {
            try
            {
                using var timer = new PeriodicTimer(Interval, time);
                while (await timer.WaitForNextTickAsync(done.Token))
                {
                    if (!await IsFinishedAsync())
                        continue;
                    await overtaken.CancelAsync();
                    return;
                }
            }
            catch (OperationCanceledException)
            {
                // The attempt has ended.
            }
        }

        async Task<bool> IsFinishedAsync()
        {
            try
            {
                return await isFinished(done.Token);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                return false; // The store is away for a moment. We look again.
            }
        }
    }
}
