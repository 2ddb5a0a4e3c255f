namespace Pipeline.Storage;

/// <summary>
/// The pause between two attempts that compete with another writer. No result depends on its length, so it follows the machine's
/// clock: under a simulated clock, the other writer goes on too.
/// </summary>
internal static class Backoff
{
    public static Task WaitAsync(TimeSpan pause, CancellationToken ct) => Task.Delay(pause, TimeProvider.System, ct);

    /// <summary>Waits for a random time below some milliseconds, so that rivals do not meet again.</summary>
    public static Task JitterAsync(int maxMilliseconds, CancellationToken ct) =>
        WaitAsync(TimeSpan.FromMilliseconds(Random.Shared.Next(maxMilliseconds)), ct);
}
