namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Finds offsets by time.</summary>
internal static class ListOffsets
{
    /// <summary>Asks for the offset of the next record.</summary>
    public const long Latest = -1;

    /// <summary>Asks for the offset of the first record that is kept.</summary>
    public const long Earliest = -2;

    /// <param name="Partition">The partition.</param>
    /// <param name="Time">In milliseconds since 1970 UTC, or <see cref="Latest"/> or <see cref="Earliest"/>.</param>
    public readonly record struct Query(int Partition, long Time);

    /// <param name="Partition">The partition.</param>
    /// <param name="Error">Why there is no answer.</param>
    /// <param name="Time">When the record was written; -1 where it was not asked for by time.</param>
    /// <param name="Offset">The first record of that time or later; -1 for none.</param>
    public readonly record struct Result(int Partition, ErrorCode Error, long Time = -1, long Offset = -1);

    public static List<TopicPartitions<Query>> Read(MessageReader from)
    {
        _ = from.Int32(); // The replica id: clients have none.
        _ = from.Int8(); // The isolation level: nothing is ever uncommitted.
        return from.Topics(static from => new Query(from.Int32(), from.Int64()));
    }

    public static void Write(MessageWriter to, IReadOnlyCollection<TopicPartitions<Result>> results)
    {
        to.Int32(0); // No throttling.
        to.Topics(results, static (to, result) =>
        {
            to.Int32(result.Partition);
            to.Error(result.Error);
            to.Int64(result.Time);
            to.Int64(result.Offset);
        });
    }
}
