namespace Pipeline.Streams;

/// <summary>
/// Paces the output of running totals: at most once a second and in at most a fifth of the time or, while somebody waits for them, at the
/// view's latency and in at most half the time.
/// </summary>
internal sealed class TotalsPace(TimeProvider time)
{
    private static readonly TimeSpan s_unhurried = TimeSpan.FromSeconds(1);

    private long? _givenAt;
    private TimeSpan _duration;

    /// <summary>The least time between two outputs while somebody waits for them; null while nobody does.</summary>
    public TimeSpan? Latency { get; set; }

    /// <summary>Whether every output is due at once, because the partition is about to rest.</summary>
    public bool IsUnpaced { get; set; }

    /// <summary>The time between two outputs; zero if there have been none.</summary>
    public TimeSpan Interval => _givenAt is null && _duration == TimeSpan.Zero ? TimeSpan.Zero
        : TimeSpan.FromTicks(Math.Max(Shortest.Ticks, (Latency is null ? 5 : 2) * _duration.Ticks));

    /// <summary>Whether that time has passed since the last output.</summary>
    public bool IsDue => IsUnpaced || _givenAt is not { } at || time.GetElapsedTime(at) >= Interval;

    private TimeSpan Shortest => Latency ?? s_unhurried;

    /// <summary>Whether totals may have changed since they were given out.</summary>
    public bool IsOwing { get; private set; }

    /// <summary>The time by which keys expire, given the arguments of <see cref="PartitionSession.CloseWindowsAsync"/>.</summary>
    public static long ExpiryTime(PartitionSession session, long watermark, long eventTime, long settled) =>
        // The hub's clock goes on without events, and only then is the watermark ahead of them.
        watermark > eventTime && session.Stream.Query.TimeColumn == EventBatch.EnqueuedTimeColumn ? watermark
        // Totals are emitted by the fastest sender's watermark, but a key may continue in the slowest.
        : session.Place.Stage == StreamStage.Shuffle ? session.State.Watermark ?? long.MinValue
        : settled;

    /// <summary>Whether they may be given out now; then they count as given.</summary>
    /// <param name="hasFewChanges">Whether far less has changed than last time, whose duration then predicts nothing.</param>
    public bool TryGive(bool hasFewChanges)
    {
        IsOwing = !IsUnpaced && _givenAt is { } at && time.GetElapsedTime(at) < (hasFewChanges ? Shortest : Interval);
        if (!IsOwing)
            _givenAt = time.GetTimestamp();
        return !IsOwing;
    }

    /// <summary>Notes how long they took since <see cref="TryGive"/>.</summary>
    public void Given()
    {
        if (_givenAt is { } at)
            _duration = time.GetElapsedTime(at);
    }

    /// <summary>Notes that they may have changed without an event.</summary>
    public void Owe() => IsOwing = true;

    /// <summary>Lets them be given out next time, however short ago the last one was.</summary>
    public void Hurry() => _givenAt = null;
}
