using System.Globalization;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Producer;

namespace Pipeline.Streams;

/// <summary>Sends events over AMQP, to a namespace on Azure as to this machine's own.</summary>
internal sealed class EventHubSender : IEventHubSender, IAsyncDisposable
{
    /// <summary>The longest partition key, in characters.</summary>
    public const int LongestPartitionKey = PartitionKeyHash.MaxKeyLength;

    // Every tier takes messages of this size. Larger ones cost more: their buffers live until a full garbage collection.
    private const int MessageBytes = 64 << 10;

    // What AMQP adds to an event, about.
    private const int EventOverhead = 64;

    private readonly EventHubClients _hubs;

    internal EventHubSender(Func<EventHubConnectionSettings> settings) => _hubs = new EventHubClients(settings);

    /// <inheritdoc/>
    public async Task SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(hub);
        ArgumentNullException.ThrowIfNull(events);
        if (events.FirstOrDefault(one => one.PartitionKey?.Length > LongestPartitionKey).PartitionKey is { } longest)
            throw new EventHubException($"The partition key '{longest[..20]}…' of an event for hub '{hub}' has {longest.Length} characters; the maximum is {LongestPartitionKey}.");

        // Keys are spread as the hub itself would, so that events of many keys share a message.
        var ids = events.Any(one => one is { PartitionId: null, PartitionKey.Length: > 0 }) ? await _hubs.PartitionsAsync(hub, cancellationToken) : [];
        var parts = Enumerable.Range(0, events.Count).GroupBy(i => events[i] switch
        {
            { PartitionId: { } id } => id,
            { PartitionKey: { Length: > 0 } key } => ids[PartitionKeyHash.Partition(key, ids.Length)],
            _ => null,
        });
        await Task.WhenAll(parts.Select(part => SendAsync(hub, part.Key, part.Select(i => events[i]), cancellationToken)));
    }

    /// <inheritdoc/>
    public async Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(hub);
        return (await _hubs.PartitionsAsync(hub, cancellationToken)).Length;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _hubs.DisposeAsync();

    /// <summary>Forgets the partitions of a hub that was deleted.</summary>
    internal void Forget(string hub) => _hubs.Forget(hub);

    private async Task SendAsync(string hub, string? partition, IEnumerable<OutgoingEvent> events, CancellationToken cancellationToken)
    {
        var options = new SendEventOptions { PartitionId = partition };
        // The next message is made while one is on its way. They leave one after the other: a second one that overtook a first that is
        // sent again would mix up the order.
        var sending = Task.CompletedTask;
        var (message, bytes) = (new List<EventData>(), 0);
        foreach (var one in events)
        {
            var size = Size(one);
            if (message.Count > 0 && bytes + size > MessageBytes) await SendMessageAsync();
            message.Add(Data(one));
            bytes += size;
        }

        await SendMessageAsync();
        await sending;

        async Task SendMessageAsync()
        {
            await sending;
            var full = message;
            sending = _hubs.AskAsync(hub, async producer =>
            {
                await producer.SendAsync(full, options, cancellationToken);
                return full.Count;
            }, cancellationToken);
            (message, bytes) = ([], 0);
        }
    }

    private static int Size(in OutgoingEvent one) =>
        EventOverhead + one.Body.Length + (one.PartitionKey?.Length ?? 0) + (one.Properties?.Sum(p => EventOverhead + p.Key.Length + ((p.Value as string)?.Length ?? 0)) ?? 0);

    private static EventData Data(in OutgoingEvent one)
    {
        var data = new EventData(one.Body);
        if (one.PartitionKey is { Length: > 0 } key) data.GetRawAmqpMessage().MessageAnnotations["x-opt-partition-key"] = key;
        if (one.Properties is null) return data;
        foreach (var (name, value) in one.Properties)
        {
            // Not every client reads the types that these would go as.
            data.Properties[name] = value switch
            {
                DateTimeOffset time => time.UtcDateTime,
                decimal number => number.ToString(CultureInfo.InvariantCulture),
                _ => value,
            };
        }

        return data;
    }
}
