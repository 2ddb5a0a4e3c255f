using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>Tells a consumer with each event how far its partition has come, so that it knows how much it has before it.</summary>
/// <param name="partition">The partition.</param>
/// <param name="time">The clock of when it was looked at.</param>
internal sealed class LastEnqueuedEvent(PartitionLog partition, TimeProvider time)
{
    /// <summary>The capability by which consumers ask for it.</summary>
    public const string Capability = "com.microsoft:enable-receiver-runtime-metric";

    /// <summary>No fewer bytes than it takes.</summary>
    public const int MostBytes = 200;

    private const byte DeliveryAnnotationsSection = 0x71;

    /// <summary>Writes the section that comes before an event's own, and returns its length.</summary>
    public int Encode(Span<byte> to)
    {
        var state = partition.State;
        var annotations = new AnnotationWriter(to);
        annotations.WriteLong("last_enqueued_sequence_number"u8, state.NextSequenceNumber - 1);
        annotations.WriteOffset("last_enqueued_offset"u8, state.LastOffset ?? -1);
        annotations.WriteTime("last_enqueued_time_utc"u8, state.LastEnqueuedTime);
        annotations.WriteTime("runtime_info_retrieval_time_utc"u8, time.GetUtcNow().ToUnixTimeMilliseconds());
        return annotations.End(DeliveryAnnotationsSection);
    }
}
