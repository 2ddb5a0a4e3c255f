using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Topics;

namespace Pipeline.Embedded.EventHubs.Kafka.Groups;

/// <summary>How far the consumer groups have read, as clients tell it and ask for it.</summary>
/// <param name="hubs">The hubs by name.</param>
/// <param name="logger">Where failures are logged.</param>
internal sealed class CommittedOffsets(IReadOnlyDictionary<string, EventHub> hubs, ILogger logger)
{
    // The bound of Event Hubs, in characters.
    private const int LongestMetadata = 1024;

    private readonly OffsetFiles _files = new(logger);

    /// <summary>Keeps how far a group has read a topic.</summary>
    public TopicPartitions<OffsetCommit.Result> Commit(string group, TopicPartitions<OffsetCommit.Commit> topic)
    {
        var checkedCommits = topic.Select(commit => (Commit: commit, Error: Check(topic.Topic, commit)));
        var accepted = checkedCommits.Partitions.Where(one => one.Error == ErrorCode.None)
            .Select(one => KeyValuePair.Create(one.Commit.Partition, new CommittedOffset(one.Commit.Offset, one.Commit.Metadata ?? ""))).ToList();
        var failure = ErrorCode.None;
        try
        {
            if (accepted.Count > 0) _files.Write(hubs[topic.Topic], group, accepted);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogError(e, "The offsets of the Kafka consumer group '{Group}' in {Topic} could not be stored.", group, topic.Topic);
            failure = ErrorCode.KafkaStorageError;
        }

        return checkedCommits.Select(one => new OffsetCommit.Result(one.Commit.Partition, one.Error == ErrorCode.None ? failure : one.Error));
    }

    /// <summary>How far a group has read some partitions of a topic.</summary>
    public TopicPartitions<OffsetFetch.Result> Find(string group, TopicPartitions<int> topic)
    {
        var committed = hubs.TryGetValue(topic.Topic, out var hub) ? _files.Read(hub, group) : null;
        return topic.Select(partition => committed?.GetValueOrDefault(partition) is { } found
            ? new OffsetFetch.Result(partition, found.Offset, found.Metadata)
            : new OffsetFetch.Result(partition, -1, ""));
    }

    /// <summary>How far a group has read whatever it has read.</summary>
    public List<TopicPartitions<OffsetFetch.Result>> Find(string group) =>
        [.. hubs.Values.Select(hub => Find(group, new TopicPartitions<int>(hub.Name, [.. _files.Read(hub, group).Keys]))).Where(topic => topic.Partitions.Count > 0)];

    private ErrorCode Check(string topic, OffsetCommit.Commit commit)
    {
        if (hubs.FindPartition(topic, commit.Partition) is null) return ErrorCode.UnknownTopicOrPartition;
        return commit.Metadata?.Length > LongestMetadata ? ErrorCode.OffsetMetadataTooLarge : ErrorCode.None;
    }
}
