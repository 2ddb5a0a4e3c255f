namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>What a request asks of a topic's partitions, or what the answer says of them.</summary>
/// <param name="Topic">The topic: an event hub's name, as the client writes it.</param>
/// <param name="Partitions">An item for each partition.</param>
internal sealed record TopicPartitions<T>(string Topic, IReadOnlyList<T> Partitions)
{
    /// <summary>The answer to each item.</summary>
    public TopicPartitions<TAnswer> Select<TAnswer>(Func<T, TAnswer> answer) => new(Topic, [.. Partitions.Select(answer)]);
}
