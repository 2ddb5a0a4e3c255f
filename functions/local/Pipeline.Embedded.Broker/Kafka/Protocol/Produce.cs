namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Stores a batch of records in each of some partitions.</summary>
internal static class Produce
{
    /// <summary>The first version with record batches.</summary>
    public const short MinVersion = 3;

    /// <param name="Acknowledgements">0: the client wants no answer. Others get theirs when the records are safe.</param>
    /// <param name="Topics">The batches.</param>
    public sealed record Request(short Acknowledgements, List<TopicPartitions<PartitionRecords>> Topics);

    /// <param name="Partition">The partition.</param>
    /// <param name="Records">The batch as the client encoded it; it points into the request.</param>
    public readonly record struct PartitionRecords(int Partition, ReadOnlyMemory<byte> Records);

    /// <param name="Partition">The partition.</param>
    /// <param name="Error">Why nothing was stored.</param>
    /// <param name="BaseOffset">The offset of the first record; -1 where it is not known.</param>
    public readonly record struct Result(int Partition, ErrorCode Error, long BaseOffset = -1);

    public static Request Read(MessageReader from)
    {
        _ = from.NullableString(); // The transactional id: batches of a transaction are refused as such.
        var acknowledgements = from.Int16();
        _ = from.Int32(); // How long to wait for other replicas.
        return new Request(acknowledgements, from.Topics(static from => new PartitionRecords(from.Int32(), from.Bytes())));
    }

    public static void Write(MessageWriter to, short version, IReadOnlyCollection<TopicPartitions<Result>> results)
    {
        to.Topics(results, (to, result) =>
        {
            to.Int32(result.Partition);
            to.Error(result.Error);
            to.Int64(result.BaseOffset);
            to.Int64(-1); // The time of appending.
            if (version >= 5) to.Int64(-1); // The partition's first offset.
        });
        to.Int32(0); // No throttling.
    }
}
