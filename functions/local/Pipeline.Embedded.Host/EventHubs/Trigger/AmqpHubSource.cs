using Azure.Messaging.EventHubs.Consumer;
using Pipeline.Embedded.EventHubs.Log;
using Pipeline.Streams;

namespace Pipeline.Embedded.EventHubs.Trigger;

/// <summary>A hub of another process, on this machine or on Azure.</summary>
internal sealed class AmqpHubSource(EventHubConnectionSettings settings, EventHubTriggerBinding binding) : IEventHubSource
{
    private readonly EventHubClients _hubs = new(() => settings);

    public string FullyQualifiedNamespace => settings.Host;

    public async Task<HubDescription> DescribeAsync(CancellationToken cancellationToken)
    {
        var hub = await _hubs.AskAsync(binding.Hub, producer => producer.GetEventHubPropertiesAsync(cancellationToken), cancellationToken);
        return new HubDescription(hub.PartitionIds, hub.CreatedOn);
    }

    public Task<IPartitionEvents> OpenAsync(string partitionId, LogPosition position, long epoch, CancellationToken cancellationToken)
    {
        var most = Math.Max(binding.Settings.PrefetchCount, binding.Settings.MaxEventBatchSize);
        return Task.FromResult<IPartitionEvents>(new AmqpPartitionEvents(_hubs.Receiver(binding.Hub, binding.ConsumerGroup, partitionId, Position(position), most, epoch), most));
    }

    public ValueTask DisposeAsync() => _hubs.DisposeAsync();

    private static EventPosition Position(LogPosition position) => position.Kind switch
    {
        LogPositionKind.End => EventPosition.Latest,
        LogPositionKind.SequenceNumber when position.Value <= 0 => EventPosition.Earliest,
        LogPositionKind.SequenceNumber => EventPosition.FromSequenceNumber(position.Value),
        LogPositionKind.Offset => EventPosition.FromOffset($"{position.Value}"),
        // Hubs leave out the time that is given.
        _ => EventPosition.FromEnqueuedTime(DateTimeOffset.FromUnixTimeMilliseconds(position.Value - 1)),
    };
}
