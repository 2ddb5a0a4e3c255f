namespace Pipeline.Streams;

/// <summary>A TRUNCATE in a log: a record of an event.</summary>
/// <param name="Sequence">The event.</param>
/// <param name="Record">The index of the record in it.</param>
internal sealed record TruncatePosition(long Sequence, int Record);

/// <summary>A partition has reached a TRUNCATE. That concerns all partitions, so the stream starts a new generation behind it.</summary>
internal sealed class TableTruncatedException(int partition, TruncatePosition position, long enqueued)
    : RestartException("The table was truncated; the stream is restarting after that event.")
{
    /// <summary>The partition, by <see cref="HubPartition"/>.</summary>
    public int Partition => partition;

    public TruncatePosition Position => position;

    /// <summary>When the hub received the event, in microseconds since 1970.</summary>
    public long Enqueued => enqueued;
}
