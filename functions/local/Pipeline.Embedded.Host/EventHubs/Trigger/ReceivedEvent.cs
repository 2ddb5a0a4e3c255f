using Azure.Messaging.EventHubs;
using Pipeline.Streams;

namespace Pipeline.Embedded.EventHubs.Trigger;

/// <summary>
/// What the host has received of an event. Streams take events by the hundred thousand in a second and look at little more than
/// their bodies, so that everything else is worked out when it is first asked for.
/// </summary>
internal abstract class ReceivedEvent : IEventProperties, IEventOffset
{
    public abstract ReadOnlyMemory<byte> Body { get; }

    public abstract long SequenceNumber { get; }

    public abstract string OffsetString { get; }

    public abstract DateTimeOffset EnqueuedTime { get; }

    public abstract string? PartitionKey { get; }

    public abstract string? MessageId { get; }

    public abstract string? CorrelationId { get; }

    public abstract string? ContentType { get; }

    public abstract IDictionary<string, object> Properties { get; }

    public abstract IReadOnlyDictionary<string, object> SystemProperties { get; }

    /// <summary>The event as functions know it that take EventData.</summary>
    public EventData ToEventData()
    {
        var data = EventHubsModelFactory.EventData(
            new BinaryData(Body), Properties, SystemProperties, PartitionKey, SequenceNumber, offsetString: OffsetString, enqueuedTime: EnqueuedTime);
        data.MessageId = MessageId;
        data.CorrelationId = CorrelationId;
        data.ContentType = ContentType;
        return data;
    }

    /// <summary>The event as the app's streams take it: what <see cref="StreamEventConverter"/> makes of the official host's messages.</summary>
    public StreamEvent ToStreamEvent() => new(Body, SequenceNumber, Micros.Of(EnqueuedTime), null) { Carrier = this };

    /// <inheritdoc/>
    public object? Find(string name) => name == EventProperties.PartitionKey ? PartitionKey
        : Properties.TryGetValue(name, out var value) || SystemProperties.TryGetValue(name, out value) ? value
        : null;
}
