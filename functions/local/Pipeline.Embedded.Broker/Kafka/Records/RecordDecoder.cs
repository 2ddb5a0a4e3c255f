using System.Text;
using Pipeline.Embedded.EventHubs.Amqp;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Log;
using Pipeline.Embedded.EventHubs.Trigger;

namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>
/// Makes records of events, as Event Hubs does: the body is the value; annotations and application properties are headers. A header's
/// value is what a Kafka producer sent, or else AMQP encoded, with its type; the properties that every AMQP message may have are texts.
/// </summary>
internal static class RecordDecoder
{
    private const byte PropertiesSection = 0x73;

    /// <summary>Takes an event apart.</summary>
    /// <param name="stored">The event.</param>
    /// <param name="headers">Where its headers go, encoded as records have them; it is cleared first.</param>
    public static KafkaRecord Decode(in StoredEvent stored, MessageWriter headers)
    {
        ReadOnlyMemory<byte> properties = default, applicationProperties = default, body = stored.Sections;
        while (AmqpValues.TryReadSection(body.Span, out var code, out var before) && code < AmqpEncoding.DataSection)
        {
            var length = before + AmqpValues.Length(body.Span[before..]);
            if (code == PropertiesSection) properties = body[..length];
            else applicationProperties = body[before..length];
            body = body[length..];
        }

        ReadOnlyMemory<byte>? key = null;
        var count = 0;
        headers.Clear();
        try
        {
            if (!stored.PartitionKey.IsEmpty) count += PartitionKey(headers, stored.PartitionKey.Span);
            for (var pairs = stored.Annotations; !pairs.IsEmpty;)
            {
                var (name, value) = TakePair(ref pairs);
                if (name.Span.SequenceEqual(AmqpEncoding.KafkaKey)) key = AmqpValues.Content(value);
                else if (!name.Span.SequenceEqual(AmqpEncoding.KafkaTimestamp)) count += Header(headers, name.Span, value);
            }

            if (!properties.IsEmpty) count += Headers(headers, properties);
            if (!applicationProperties.IsEmpty)
            {
                for (var (pairs, _) = AmqpValues.Map(applicationProperties); !pairs.IsEmpty;)
                {
                    var (name, value) = TakePair(ref pairs);
                    count += Header(headers, name.Span, value);
                }
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Nobody looks into what AMQP senders put beside a body, and whatever it is must not keep consumers from the events behind it.
            headers.Clear();
            count = 0;
        }

        return new KafkaRecord(key, body.IsEmpty ? default(ReadOnlyMemory<byte>?) : EventBody.Find(body), count);
    }

    // The name is empty where it is no text.
    private static (ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value) TakePair(ref ReadOnlyMemory<byte> pairs)
    {
        var nameLength = AmqpValues.Length(pairs.Span);
        var valueLength = AmqpValues.Length(pairs.Span[nameLength..]);
        var name = pairs.Span[0] >> 4 is 0xa or 0xb ? AmqpValues.Content(pairs[..nameLength]) : default;
        var value = pairs.Slice(nameLength, valueLength);
        pairs = pairs[(nameLength + valueLength)..];
        return (name, value);
    }

    private static int Header(MessageWriter headers, ReadOnlySpan<byte> name, ReadOnlyMemory<byte> value)
    {
        // How producers number their events is between them and the hub.
        if (name.IsEmpty || name.StartsWith("com.microsoft:producer-"u8)) return 0;
        RecordWriter.Bytes(headers, name);
        switch (value.Span[0])
        {
            case AmqpEncoding.Null:
                RecordWriter.Null(headers);
                break;
            case AmqpEncoding.Binary8 or AmqpEncoding.Binary32:
                RecordWriter.Bytes(headers, AmqpValues.Content(value).Span);
                break;
            default:
                RecordWriter.Bytes(headers, value.Span);
                break;
        }

        return 1;
    }

    private static int PartitionKey(MessageWriter headers, ReadOnlySpan<byte> key)
    {
        RecordWriter.Bytes(headers, "x-opt-partition-key"u8);
        RecordWriter.Number(headers, AmqpEncoding.Size(key.Length));
        AmqpEncoding.String(headers, key);
        return 1;
    }

    private static int Headers(MessageWriter headers, ReadOnlyMemory<byte> section)
    {
        var properties = EventBody.Decode(section).Properties;
        return Text("message-id"u8, properties.GetMessageId()?.ToString())
            + Bytes("user-id"u8, properties.UserId)
            + Text("to"u8, properties.To)
            + Text("reply-to"u8, properties.ReplyTo)
            + Text("content-type"u8, properties.ContentType)
            + Text("content-encoding"u8, properties.ContentEncoding)
            + Text("creation-time"u8, properties.CreationTime == default ? null : $"{properties.CreationTime:O}");

        int Text(ReadOnlySpan<byte> name, string? value) => Bytes(name, value is null ? null : Encoding.UTF8.GetBytes(value));

        int Bytes(ReadOnlySpan<byte> name, byte[]? value)
        {
            if (value is null) return 0;
            RecordWriter.Bytes(headers, name);
            RecordWriter.Bytes(headers, value);
            return 1;
        }
    }
}
