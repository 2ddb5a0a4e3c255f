using Pipeline.Jobs.Exchange;

namespace Pipeline.Jobs;

/// <summary>Timing of tasks that run at the same time and poll for each other's blobs.</summary>
internal static class PeerPolling
{
    /// <summary>How long a task waits for a peer to start: enough for a scale-out, or for a redelivery after a crash.</summary>
    public static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(100);

    /// <summary>
    /// How long such tasks run by default on several instances, each of which may have to load their state first. It is below
    /// <see cref="StartTimeout"/>, so that a job outwaits the tasks of another that hold its slots.
    /// </summary>
    public static readonly TimeSpan TaskDuration = TimeSpan.FromSeconds(60);

    /// <summary>How often a waiting task checks whether a peer has stopped.</summary>
    public static readonly TimeSpan StopCheckInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    /// <summary>Waits for a task, and calls the check at each <see cref="StopCheckInterval"/>.</summary>
    public static async Task WaitAsync(Task task, WaitCheck check, TimeProvider time, CancellationToken ct)
    {
        for (var start = time.GetTimestamp(); !task.IsCompleted;)
        {
            await task.WaitAsync(StopCheckInterval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
            if (!task.IsCompleted) await check(time.GetElapsedTime(start));
        }

        await task;
    }

    /// <summary>The next pause between polls. It grows up to a plateau, and beyond that only to an eighth of the time waited.</summary>
    public static TimeSpan NextPause(TimeSpan pause, TimeSpan waited, TimeSpan plateau) =>
        TimeSpan.FromTicks(Math.Min((pause * 1.5).Ticks, Math.Clamp(waited.Ticks / 8, plateau.Ticks, MaxPause.Ticks)));
}
