using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Topics;

/// <summary>Finds what clients call topics: the event hubs.</summary>
internal static class HubTopics
{
    /// <summary>The partition of a topic; null where there is none.</summary>
    public static PartitionLog? FindPartition(this IReadOnlyDictionary<string, EventHub> hubs, string topic, int partition) =>
        hubs.TryGetValue(topic, out var hub) && partition >= 0 && partition < hub.Partitions.Count ? hub.Partitions[partition] : null;
}
