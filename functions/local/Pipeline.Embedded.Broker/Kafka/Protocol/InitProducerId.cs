namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Gives a producer the id under which its batches are counted, so that none is stored twice.</summary>
internal static class InitProducerId
{
    /// <summary>Whether the producer wants transactions.</summary>
    public static bool ReadIsTransactional(MessageReader from) => from.NullableString() is not null;

    public static void Write(MessageWriter to, ErrorCode error, long producerId)
    {
        to.Int32(0); // No throttling.
        to.Error(error);
        to.Int64(producerId);
        to.Int16(0); // The epoch: only transactions go on with an id.
    }
}
