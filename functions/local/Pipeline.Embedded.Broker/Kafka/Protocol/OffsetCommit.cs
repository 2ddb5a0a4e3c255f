namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Keeps how far a consumer group has read.</summary>
internal static class OffsetCommit
{
    /// <param name="Partition">The partition.</param>
    /// <param name="Offset">The next offset to read.</param>
    /// <param name="Metadata">What the client wants to remember with it.</param>
    public readonly record struct Commit(int Partition, long Offset, string? Metadata);

    /// <param name="Partition">The partition.</param>
    /// <param name="Error">Why it was not kept.</param>
    public readonly record struct Result(int Partition, ErrorCode Error);

    public static List<TopicPartitions<Commit>> Read(MessageReader from)
    {
        _ = from.Int64(); // How long to keep it: as long as the hub.
        return from.Topics(static from => new Commit(from.Int32(), from.Int64(), from.NullableString()));
    }

    public static void Write(MessageWriter to, IReadOnlyCollection<TopicPartitions<Result>> results) => to.Topics(results, static (to, result) =>
    {
        to.Int32(result.Partition);
        to.Error(result.Error);
    });
}
