using Azure.Core.Amqp;

namespace Pipeline.Streams;

/// <summary>An event that knows what its sender and its hub have put beside the body.</summary>
internal interface IEventProperties
{
    /// <summary>The value of a property; null where there is none of that name.</summary>
    object? Find(string name);
}

/// <summary>Columns whose values stand beside the bodies of events. They follow the columns of the bodies.</summary>
/// <param name="names">The names of the properties.</param>
/// <param name="types">Their types.</param>
/// <param name="first">The place of the first column.</param>
/// <param name="timeAt">Which of them is the event time; -1 for none.</param>
internal sealed class EventProperties(string[] names, PropertyType[] types, int first, int timeAt)
{
    /// <summary>What the partition key is called.</summary>
    public const string PartitionKey = "partition-key";

    /// <summary>The key of a Kafka record.</summary>
    public const string KafkaKey = "x-opt-kafka-key";

    /// <summary>The timestamp that a Kafka producer has given a record.</summary>
    public const string KafkaTimestamp = "x-opt-kafka-timestamp";

    /// <summary>The time of the event that was appended last, where a property is the event time; otherwise null.</summary>
    public long? EventTime { get; private set; }

    /// <summary>Those of a stream.</summary>
    public static EventProperties Of(StreamSpec spec) => new(
        [.. spec.Properties.Select(p => p.Value)], [.. spec.Properties.Select(p => TypeOf(spec, p.Key))], spec.Columns.Count,
        spec.Properties.ToList().FindIndex(p => p.Key.Equals(spec.EventTime, StringComparison.OrdinalIgnoreCase)));

    /// <summary>The columns of a stream's properties.</summary>
    public static IEnumerable<EventColumnSchema> SchemaOf(StreamSpec spec) =>
        spec.Properties.Select(p => PropertyValues.SchemaOf(p.Key, TypeOf(spec, p.Key)));

    /// <summary>Appends an event's values.</summary>
    /// <returns>Null, or why a value cannot be read; then columns may hold parts of the event.</returns>
    public string? Append(in StreamEvent one, EventBatch batch)
    {
        EventTime = null;
        for (var i = 0; i < names.Length; i++)
        {
            var column = batch.Columns[first + i];
            if (Find(one.Carrier, names[i]) is not { } value) column.AppendNull();
            else if (!PropertyValues.TryAppend(value, types[i], column)) return WrongType(i, value);
            else if (i == timeAt) EventTime = column.Values<long>()[^1];
        }

        return null;
    }

    /// <summary>Appends the values that <see cref="Write"/> has written.</summary>
    /// <returns>The bytes behind them.</returns>
    public ReadOnlySpan<byte> Read(ReadOnlySpan<byte> bytes, EventBatch batch)
    {
        for (var i = 0; i < names.Length; i++)
        {
            var length = BitConverter.ToInt32(bytes);
            bytes = bytes[sizeof(int)..];
            if (length < 0)
            {
                batch.Columns[first + i].AppendNull();
                continue;
            }

            var column = batch.Columns[first + i];
            if (column.Type == EventColumnType.Varchar) column.Append(bytes[..length]);
            else if (column.Type == EventColumnType.Double) column.Append(BitConverter.ToDouble(bytes));
            else column.Append(BitConverter.ToInt64(bytes));
            bytes = bytes[length..];
        }

        return bytes;
    }

    /// <summary>Writes the values of an event of a batch.</summary>
    public void Write(EventBatch batch, int index, Stream to)
    {
        for (var i = 0; i < names.Length; i++)
        {
            var column = batch.Columns[first + i];
            var value = column.IsValid(index) ? column.BytesOf(index) : default;
            to.Write(BitConverter.GetBytes(column.IsValid(index) ? value.Length : -1));
            to.Write(value);
        }
    }

    /// <summary>The value of a property of an event's carrier; null where it has none.</summary>
    public static object? Find(object? carrier, string name) => carrier switch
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

    private static PropertyType TypeOf(StreamSpec spec, string column) => spec.PropertyTypes.GetValueOrDefault(column);

    // Without the value: a key may identify a person.
    private string WrongType(int at, object value) =>
        $"the property '{names[at]}' is not a valid {types[at].ToString().ToUpperInvariant()}"
        + (value is byte[] bytes ? $": it has {bytes.Length} bytes (SMALLINT has 2, INTEGER and FLOAT 4, BIGINT and DOUBLE 8)" : "")
        + ". If it is text, make it VARCHAR and cast it in the query";
}
