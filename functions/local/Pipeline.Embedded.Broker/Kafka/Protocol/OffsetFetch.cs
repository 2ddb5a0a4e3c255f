namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Tells how far a consumer group has read.</summary>
internal static class OffsetFetch
{
    /// <param name="GroupId">The group.</param>
    /// <param name="Topics">The partitions that are asked for; null for all that the group has read.</param>
    public sealed record Request(string GroupId, List<TopicPartitions<int>>? Topics);

    /// <param name="Partition">The partition.</param>
    /// <param name="Offset">The next offset to read; -1 where none was kept.</param>
    /// <param name="Metadata">What the client remembers with it.</param>
    public readonly record struct Result(int Partition, long Offset, string Metadata);

    public static Request Read(MessageReader from) => new(
        from.String(), from.NullableArray(static from => new TopicPartitions<int>(from.String(), from.Array(static from => from.Int32()))));

    public static void Write(MessageWriter to, IReadOnlyCollection<TopicPartitions<Result>> results)
    {
        to.Topics(results, static (to, result) =>
        {
            to.Int32(result.Partition);
            to.Int64(result.Offset);
            to.String(result.Metadata);
            to.Error(ErrorCode.None);
        });
        to.Error(ErrorCode.None);
    }
}
