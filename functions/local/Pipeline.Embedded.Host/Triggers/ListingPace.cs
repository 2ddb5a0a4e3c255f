namespace Pipeline.Embedded.Triggers;

/// <summary>The pauses between a blob trigger's listings. They grow with the listings, so that the cost of waiting does not.</summary>
/// <param name="isRemote">Whether the store is a storage account, which bills each listing and reports no changes.</param>
internal sealed class ListingPace(bool isRemote)
{
    /// <summary>A file of this age or less may still be being written by a program that does not rename it into place.</summary>
    public static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(100);

    private const double IdleObjectsPerSecond = 250;
    private const int ObjectsPerDebounce = 1_000;

    // Listing takes a fiftieth of the time at most.
    private const int PausePerDuration = 50;

    private static readonly TimeSpan s_debounce = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_directoryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_remotePause = TimeSpan.FromSeconds(2);

    private TimeSpan _lastDuration;
    private TimeSpan _backoff = s_remotePause;

    /// <summary>The pause after a listing.</summary>
    /// <param name="listing">What it has found.</param>
    /// <param name="duration">How long it took.</param>
    public TimeSpan Next(Listing listing, TimeSpan duration)
    {
        // The quicker of two counts, since the first connects to the store and any may meet a busy moment.
        var byDuration = PausePerDuration * Min(duration, _lastDuration);
        _lastDuration = duration;
        // No further change will signal a file that was too young, so its pause must not grow with the load of the machine.
        if (!listing.IsSettled) return Max(SettleTime, Debounce(listing));
        return Max(byDuration, isRemote ? BackOff(listing) : s_directoryPause);
    }

    /// <summary>How long a change waits. Every file of an upload signals one, and every look lists them all.</summary>
    public static TimeSpan Debounce(Listing listing) => listing.Objects / ObjectsPerDebounce * s_debounce;

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    // While blobs arrive the pause stays short, because an upload counts as over when none has been seen for a while.
    private TimeSpan BackOff(Listing listing)
    {
        var idle = Min(2 * _backoff, TimeSpan.FromSeconds(listing.Objects / IdleObjectsPerSecond));
        return _backoff = listing.HasArrivals ? s_remotePause : Max(s_remotePause, idle);
    }
}

/// <summary>What a listing has found.</summary>
/// <param name="Objects">How many objects it has listed.</param>
/// <param name="HasArrivals">Whether it has started the function for any.</param>
/// <param name="IsSettled">Whether all were old enough to be whole.</param>
internal readonly record struct Listing(int Objects, bool HasArrivals, bool IsSettled);
