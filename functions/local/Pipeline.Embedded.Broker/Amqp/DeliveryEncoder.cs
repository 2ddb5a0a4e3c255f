using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>Puts stored events together as consumers get them: our annotations and the sender's, then the sections as they came.</summary>
internal static class DeliveryEncoder
{
    private const byte MessageAnnotationsSection = 0x72;

    /// <summary>Whether an annotation is one that the endpoint sets itself.</summary>
    public static bool IsOwn(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("x-opt-sequence-number"u8) || name.SequenceEqual("x-opt-offset"u8) || name.SequenceEqual("x-opt-enqueued-time"u8);

    /// <summary>No fewer bytes than an event takes.</summary>
    public static int MostBytes(in StoredEvent stored) => 160 + stored.PartitionKey.Length + stored.Annotations.Length + stored.Sections.Length;

    /// <summary>Writes an event and returns its length.</summary>
    public static int Encode(in StoredEvent stored, Span<byte> to)
    {
        var annotations = new AnnotationWriter(to);
        annotations.WriteLong("x-opt-sequence-number"u8, stored.SequenceNumber);
        annotations.WriteOffset("x-opt-offset"u8, stored.Offset);
        annotations.WriteTime("x-opt-enqueued-time"u8, stored.EnqueuedTime);
        if (!stored.PartitionKey.IsEmpty) annotations.WriteText("x-opt-partition-key"u8, stored.PartitionKey.Span);
        annotations.WriteEncoded(stored.Annotations.Span, stored.AnnotationCount);
        var length = annotations.End(MessageAnnotationsSection);
        stored.Sections.Span.CopyTo(to[length..]);
        return length + stored.Sections.Length;
    }
}
