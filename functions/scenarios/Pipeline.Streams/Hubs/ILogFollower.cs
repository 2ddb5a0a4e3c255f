namespace Pipeline.Streams;

/// <summary>Reads partitions for which no trigger delivers events.</summary>
internal interface ILogFollower
{
    /// <summary>The events from a sequence number on, as they arrive. It ends or fails where it cannot go on without a loss.</summary>
    IAsyncEnumerable<LogBatch> FollowAsync(string hub, int partition, long first, CancellationToken cancellationToken);
}

/// <summary>The logs of external Kafka clusters, by <see cref="KafkaTopic.Hub"/>. Their offsets may have gaps.</summary>
internal interface IKafkaLog : IPartitionLog, ILogFollower
{
    /// <summary>Why the settings have no usable connection of a name; null where they do.</summary>
    string? FaultOf(string connection);
}

/// <summary>The next part of a log.</summary>
/// <param name="Events">Its events; there may be none.</param>
/// <param name="Next">Where the part ends: beyond the last event, if offsets without events follow it.</param>
internal sealed record LogBatch(IReadOnlyList<StreamEvent> Events, long Next);
