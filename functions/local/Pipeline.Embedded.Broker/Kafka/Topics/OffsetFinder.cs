using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Topics;

/// <summary>Finds offsets by time.</summary>
internal static class OffsetFinder
{
    /// <summary>The answer to a query.</summary>
    public static ListOffsets.Result Find(PartitionLog? partition, ListOffsets.Query query) => (partition, query.Time) switch
    {
        (null, _) => new ListOffsets.Result(query.Partition, ErrorCode.UnknownTopicOrPartition),
        (_, ListOffsets.Latest) => new ListOffsets.Result(query.Partition, ErrorCode.None, Offset: partition.State.NextSequenceNumber),
        (_, ListOffsets.Earliest) => new ListOffsets.Result(query.Partition, ErrorCode.None, Offset: partition.State.BeginSequenceNumber),
        _ => partition.OpenReader(LogPosition.FromTime(query.Time)).ReadAvailable() is [{ } first, ..]
            ? new ListOffsets.Result(query.Partition, ErrorCode.None, first.EnqueuedTime, first.SequenceNumber)
            : new ListOffsets.Result(query.Partition, ErrorCode.None),
    };
}
