namespace Pipeline.Streams;

/// <summary>Raises an alarm when a partition has changes to read, and has long found its inputs at different source positions.</summary>
internal sealed class AlignmentAlarm(ActiveStream stream, TimeProvider time)
{
    private static readonly TimeSpan s_tolerated = TimeSpan.FromSeconds(30);

    private DateTimeOffset? _waitingSince;

    /// <summary>The alarm; null while there is no reason for one.</summary>
    public StreamAlarm? Current => _waitingSince is { } since && time.GetUtcNow() - since >= s_tolerated
        ? new StreamAlarm(StreamAlarm.WaitingForView, Message, since) : null;

    private string Message => "The stream reads its inputs at the same positions of their sources, and one of its views is paused, failing "
        + $"or behind. Check {string.Join(", ", stream.Definition.Hubs.Where(ViewHub.Is).Select(hub => $"'{ViewHub.ViewOf(hub)}'"))}.";

    /// <summary>Notes whether the partition waits now.</summary>
    public void Note(bool isWaiting) => _waitingSince = isWaiting ? _waitingSince ?? time.GetUtcNow() : null;
}
