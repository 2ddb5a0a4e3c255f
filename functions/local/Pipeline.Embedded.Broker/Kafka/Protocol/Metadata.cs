namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Tells which topics there are, and that this endpoint is the one broker of them all.</summary>
internal static class Metadata
{
    /// <summary>The broker's number.</summary>
    public const int Broker = 0;

    /// <param name="Name">As the client writes it.</param>
    /// <param name="PartitionCount">Its partitions; null where there is no such topic.</param>
    public readonly record struct Topic(string Name, int? PartitionCount);

    /// <summary>The topics that are asked for; null for all.</summary>
    public static List<string>? Read(MessageReader from) => from.NullableArray(static from => from.String());

    public static void Write(MessageWriter to, string host, int port, IReadOnlyCollection<Topic> topics)
    {
        to.Int32(0); // No throttling.
        to.Int32(1);
        WriteBroker(to, host, port);
        to.String(null); // Its rack.
        to.String(null); // The cluster's id.
        to.Int32(Broker); // The controller.
        to.Array(topics, static (to, topic) =>
        {
            to.Error(topic.PartitionCount is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.None);
            to.String(topic.Name);
            to.Boolean(false); // Not the broker's own.
            to.Int32(topic.PartitionCount ?? 0);
            for (var id = 0; id < topic.PartitionCount; id++) WritePartition(to, id);
        });
    }

    public static void WriteBroker(MessageWriter to, string host, int port)
    {
        to.Int32(Broker);
        to.String(host);
        to.Int32(port);
    }

    private static void WritePartition(MessageWriter to, int id)
    {
        to.Error(ErrorCode.None);
        to.Int32(id);
        to.Int32(Broker); // The leader; it has no replicas but itself.
        to.Array([Broker], static (to, replica) => to.Int32(replica));
        to.Array([Broker], static (to, inSync) => to.Int32(inSync));
    }
}
