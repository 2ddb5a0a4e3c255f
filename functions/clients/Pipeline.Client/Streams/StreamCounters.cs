namespace Pipeline.Streams;

/// <summary>A partition's event counts since the start of the current generation.</summary>
/// <param name="Events">Events read, regardless of outcome.</param>
/// <param name="Late">Events that arrived after their windows were final.</param>
/// <param name="DeadLettered">Events that could not be read and were dead-lettered to quarantine.</param>
/// <param name="Dropped">Events rejected because the state was full, and late events that the spec says to drop.</param>
/// <param name="Duplicates">Events identified as duplicates by their keys.</param>
/// <param name="Lost">Events that the hub deleted before they were read.</param>
public sealed record StreamCounters(long Events = 0, long Late = 0, long DeadLettered = 0, long Dropped = 0, long Duplicates = 0, long Lost = 0)
{
    /// <summary>Adds two sets of counters.</summary>
    public static StreamCounters operator +(StreamCounters left, StreamCounters right) => left.Add(right);

    /// <summary>Adds another set of counters to this one and returns the sum.</summary>
    public StreamCounters Add(StreamCounters other) => new(
        Events + other.Events, Late + other.Late, DeadLettered + other.DeadLettered, Dropped + other.Dropped, Duplicates + other.Duplicates, Lost + other.Lost);
}
