namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Reads records of some partitions, waiting for those to come.</summary>
internal static class Fetch
{
    /// <param name="Wait">How long to wait where there is nothing.</param>
    /// <param name="MayBeEmpty">Whether the client wants an answer at once, even without a record.</param>
    /// <param name="MostBytes">Of all partitions together; the first record comes whatever its size.</param>
    /// <param name="Topics">What to read.</param>
    public sealed record Request(TimeSpan Wait, bool MayBeEmpty, int MostBytes, List<TopicPartitions<Partition>> Topics);

    /// <param name="Id">The partition.</param>
    /// <param name="Offset">The first offset to read.</param>
    /// <param name="MostBytes">Of this partition.</param>
    public readonly record struct Partition(int Id, long Offset, int MostBytes);

    public static Request Read(MessageReader from)
    {
        _ = from.Int32(); // The replica id: clients have none.
        var wait = TimeSpan.FromMilliseconds(Math.Max(0, from.Int32()));
        var leastBytes = from.Int32();
        var mostBytes = from.Int32();
        _ = from.Int8(); // The isolation level: nothing is ever uncommitted.
        _ = (from.Int32(), from.Int32()); // A session, which is never opened: each request tells all of its partitions.
        var topics = from.Topics(static from =>
        {
            var id = from.Int32();
            _ = from.Int32(); // The leader's epoch.
            var offset = from.Int64();
            _ = from.Int64(); // The first offset of a replica.
            return new Partition(id, offset, from.Int32());
        });
        return new Request(wait, leastBytes <= 0, mostBytes, topics);
    }

    /// <summary>Writes what stands before the topics.</summary>
    public static void WriteHead(MessageWriter to)
    {
        to.Int32(0); // No throttling.
        to.Error(ErrorCode.None);
        to.Int32(0); // No session.
    }

    /// <summary>Writes what stands before the records of a partition and their length.</summary>
    public static void WritePartition(MessageWriter to, int id, ErrorCode error, long firstOffset, long nextOffset)
    {
        to.Int32(id);
        to.Error(error);
        to.Int64(nextOffset);
        to.Int64(nextOffset); // Up to where transactions have ended.
        to.Int64(firstOffset);
        to.Int32(0); // No aborted transactions.
    }
}
