namespace Pipeline.Storage;

/// <summary>
/// The pause between two attempts or polls that wait for another process. No result depends on its length, so it follows the machine's
/// clock: under a simulated clock, the other process goes on too.
/// </summary>
internal static class Backoff
{
    public static Task WaitAsync(TimeSpan pause, CancellationToken ct) => Task.Delay(pause, TimeProvider.System, ct);

    /// <summary>The next pause of an exponential backoff.</summary>
    public static TimeSpan Doubled(TimeSpan pause, TimeSpan max) => pause * 2 < max ? pause * 2 : max;

    /// <summary>Waits for a random time below some milliseconds, so that rivals do not meet again.</summary>
    public static Task JitterAsync(int maxMilliseconds, CancellationToken ct) =>
        WaitAsync(TimeSpan.FromMilliseconds(Random.Shared.Next(maxMilliseconds)), ct);
}
