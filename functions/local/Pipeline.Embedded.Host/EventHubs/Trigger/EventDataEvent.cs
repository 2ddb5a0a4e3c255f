using Azure.Messaging.EventHubs;
using Pipeline.Streams;

namespace Pipeline.Embedded.EventHubs.Trigger;

/// <summary>An event as the official client has received it.</summary>
internal sealed class EventDataEvent(EventData data) : ReceivedEvent
{
    private readonly StreamEvent _read = StreamEventConverter.Read(data.GetRawAmqpMessage());

    public override ReadOnlyMemory<byte> Body => _read.Body;

    public override long SequenceNumber => data.SequenceNumber;

    public override string OffsetString => data.OffsetString;

    public override DateTimeOffset EnqueuedTime => data.EnqueuedTime;

    public override string? PartitionKey => data.PartitionKey;

    public override string? MessageId => data.MessageId;

    public override string? CorrelationId => data.CorrelationId;

    public override string? ContentType => data.ContentType;

    public override IDictionary<string, object> Properties => data.Properties;

    public override IReadOnlyDictionary<string, object> SystemProperties => data.SystemProperties;
}
