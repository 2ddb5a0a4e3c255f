using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>How an idempotent producer numbers an event: in annotations, which are stored with it.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="Epoch">Its owner level: of several producers with one id, only those of the highest may publish.</param>
/// <param name="Number">Counts the producer's events in a partition; behind the greatest number comes 0.</param>
internal readonly record struct ProducerSequence(long ProducerId, short Epoch, int Number)
{
    /// <summary>The number so many events later.</summary>
    public int After(int events) => (int)(((long)Number + events) & int.MaxValue);

    /// <summary>Reads it from an event's annotations, as an <see cref="EventToAppend"/> and a <see cref="StoredEvent"/> have them; null where they do not tell.</summary>
    public static ProducerSequence? Read(ReadOnlyMemory<byte> annotations)
    {
        long? id = null, epoch = null, number = null;
        while (!annotations.IsEmpty)
        {
            var name = annotations[..AmqpValues.Length(annotations.Span)];
            var value = annotations[name.Length..];
            value = value[..AmqpValues.Length(value.Span)];
            annotations = annotations[(name.Length + value.Length)..];
            // Before the text of a name stand its type and its length.
            if (name.Span.EndsWith("com.microsoft:producer-id"u8)) id = AmqpValues.Integer(value.Span);
            else if (name.Span.EndsWith("com.microsoft:producer-epoch"u8)) epoch = AmqpValues.Integer(value.Span);
            else if (name.Span.EndsWith("com.microsoft:producer-sequence-number"u8)) number = AmqpValues.Integer(value.Span);
        }

        return id is { } producer && epoch is { } level && number is { } counted ? new ProducerSequence(producer, (short)level, (int)counted) : null;
    }
}
