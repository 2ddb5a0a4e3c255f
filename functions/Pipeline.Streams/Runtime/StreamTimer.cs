namespace Pipeline.Streams;

/// <summary>Turns a timer that fires once a minute into a search for partitions without an owner every second.</summary>
internal sealed class StreamTimer(PartitionScheduler scheduler, StreamOptions options, TimeProvider time)
{
    // A function has a timeout, so an invocation ends at some point. It does so just before the next firing.
    private const int LastSecond = 58;

    private static readonly TimeSpan s_longestStay = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan s_untilNextFiring = TimeSpan.FromSeconds(65);

    /// <summary>
    /// Where instances scale to zero, it returns at once unless a stream has work, and else stays, which keeps its instance. Elsewhere,
    /// waiting is free: the search goes on in the background, and finds a new stream within a second.
    /// </summary>
    public async Task FireAsync(CancellationToken cancellationToken)
    {
        if (!options.ScalesToZero)
        {
            scheduler.AdoptOrphansFor(s_untilNextFiring);
            await scheduler.AdoptOrphansAsync().WaitAsync(cancellationToken);
            return;
        }

        var started = time.GetTimestamp();
        using var ticks = new PeriodicTimer(options.TickInterval, time);
        try
        {
            do
            {
                await scheduler.AdoptOrphansAsync().WaitAsync(cancellationToken);
            }
            while (scheduler.HasWork && !MayLeave(started) && await ticks.WaitForNextTickAsync(cancellationToken));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The host is stopping, which is no failure.
        }
    }

    private bool MayLeave(long started) => time.GetElapsedTime(started) >= s_longestStay && time.GetUtcNow().Second == LastSecond;
}
