namespace Pipeline.Streams;

/// <summary>All totals are given out at once, so not with each event.</summary>
internal sealed class TotalsPace(TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long? _givenAt;

    /// <summary>Whether totals may have changed since they were given out.</summary>
    public bool IsOwing { get; private set; }

    /// <summary>Whether they may be given out now; then they count as given.</summary>
    public bool TryGive()
    {
        IsOwing = _givenAt is { } at && time.GetElapsedTime(at) < Interval;
        if (!IsOwing)
            _givenAt = time.GetTimestamp();
        return !IsOwing;
    }

    /// <summary>Lets them be given out next time, however short ago the last one was.</summary>
    public void Hurry() => _givenAt = null;
}
