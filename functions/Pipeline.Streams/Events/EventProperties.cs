using System.Globalization;
using System.Text;
using Azure.Core.Amqp;

namespace Pipeline.Streams;

/// <summary>An event that knows what its sender and its hub have put beside the body.</summary>
public interface IEventProperties
{
    /// <summary>The value of a property; null where there is none of that name.</summary>
    object? Find(string name);
}

/// <summary>Columns whose values stand beside the bodies of events. They are texts, behind the columns of the bodies.</summary>
/// <param name="names">The names of the properties.</param>
/// <param name="first">The place of the first column.</param>
internal sealed class EventProperties(IReadOnlyList<string> names, int first)
{
    /// <summary>What the partition key is called.</summary>
    public const string PartitionKey = "partition-key";

    /// <summary>Those of a stream.</summary>
    public static EventProperties Of(StreamSpec spec) => new([.. spec.Properties.Select(p => p.Value)], spec.Columns.Count);

    /// <summary>Appends an event's values.</summary>
    public void Append(in StreamEvent one, EventBatch batch)
    {
        for (var i = 0; i < names.Count; i++)
        {
            if (Text(Find(one.Carrier, names[i])) is { } text) batch.Columns[first + i].Append(Encoding.UTF8.GetBytes(text));
            else batch.Columns[first + i].AppendNull();
        }
    }

    /// <summary>Appends the values that <see cref="Write"/> has written.</summary>
    /// <returns>The bytes behind them.</returns>
    public ReadOnlySpan<byte> Read(ReadOnlySpan<byte> bytes, EventBatch batch)
    {
        for (var i = 0; i < names.Count; i++)
        {
            var length = BitConverter.ToInt32(bytes);
            bytes = bytes[sizeof(int)..];
            if (length < 0)
            {
                batch.Columns[first + i].AppendNull();
                continue;
            }

            batch.Columns[first + i].Append(bytes[..length]);
            bytes = bytes[length..];
        }

        return bytes;
    }

    /// <summary>Writes the values of an event of a batch.</summary>
    public void Write(EventBatch batch, int index, Stream to)
    {
        for (var i = 0; i < names.Count; i++)
        {
            var column = batch.Columns[first + i];
            var value = column.IsValid(index) ? column.BytesOf(index) : default;
            to.Write(BitConverter.GetBytes(column.IsValid(index) ? value.Length : -1));
            to.Write(value);
        }
    }

    private static object? Find(object? carrier, string name) => carrier switch
    {
        IEventProperties own => own.Find(name),
        AmqpAnnotatedMessage message => Find(message, name),
        _ => null,
    };

    private static object? Find(AmqpAnnotatedMessage message, string name)
    {
        if (name == PartitionKey) name = "x-opt-partition-key";
        if (message.ApplicationProperties.TryGetValue(name, out var value) || message.MessageAnnotations.TryGetValue(name, out value)) return value;
        return name switch
        {
            "message-id" => message.Properties.MessageId?.ToString(),
            "correlation-id" => message.Properties.CorrelationId?.ToString(),
            "content-type" => message.Properties.ContentType,
            "subject" => message.Properties.Subject,
            _ => null,
        };
    }

    private static string? Text(object? value) => value switch
    {
        null => null,
        string text => text,
        // As Kafka clients send keys and headers.
        byte[] text => Encoding.UTF8.GetString(text),
        ArraySegment<byte> text => Encoding.UTF8.GetString(text),
        bool truth => truth ? "true" : "false",
        DateTime time => time.ToUniversalTime().ToString("yyyy-MM-dd HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture),
        DateTimeOffset time => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString(),
    };
}
