using System.Globalization;

namespace Pipeline.Streams;

/// <summary>An event as a hub delivers it.</summary>
/// <param name="Body">What was sent.</param>
/// <param name="SequenceNumber">Its place in its partition; ascending.</param>
/// <param name="Enqueued">When the hub took it, in microseconds since 1970.</param>
/// <param name="Offset">The hub's own name of its place, for people.</param>
public readonly record struct StreamEvent(ReadOnlyMemory<byte> Body, long SequenceNumber, long Enqueued, string? Offset)
{
    /// <summary>The hub's own name of its place, for people.</summary>
    public string? Offset
    {
        get => field ?? NumericOffset?.ToString(CultureInfo.InvariantCulture) ?? (Carrier as IEventOffset)?.OffsetString;
        init;
    } = Offset;

    /// <summary>The offset as a number. A string for each buffered event would survive garbage collections.</summary>
    internal long? NumericOffset { get; init; }

    /// <summary>What knows the properties beside the body: an AMQP message, or <see cref="IEventProperties"/>.</summary>
    internal object? Carrier { get; init; }

    /// <summary>Of a Kafka record: its timestamp as it is stored.</summary>
    internal long Timestamp { get; init; }
}

/// <summary>A carrier that formats its event's offset on demand: only dead letters need it.</summary>
internal interface IEventOffset
{
    /// <summary>The offset.</summary>
    string OffsetString { get; }
}
