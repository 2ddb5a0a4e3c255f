using System.Collections.Concurrent;
using System.Net.Sockets;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Azure.Messaging.EventHubs.Producer;

namespace Pipeline.Streams;

/// <summary>The official clients of a namespace's hubs: one connection for each hub, opened at its first use and reopened when it breaks.</summary>
internal sealed class EventHubClients(Func<EventHubConnectionSettings> settings) : IAsyncDisposable
{
    /// <summary>How long a hub may take for an answer.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly EventHubsRetryOptions s_retries = new()
    {
        MaximumRetries = 7,
        Delay = TimeSpan.FromMilliseconds(50),
        MaximumDelay = TimeSpan.FromSeconds(5),
        TryTimeout = Patience,
    };

    private readonly Lazy<EventHubConnectionSettings> _settings = new(settings, LazyThreadSafetyMode.PublicationOnly);
    private readonly ConcurrentDictionary<string, Lazy<(EventHubConnection Connection, EventHubProducerClient Producer)>> _hubs = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<string, string[]> _partitions = new(StringComparer.OrdinalIgnoreCase);
    private volatile bool _disposed;

    /// <summary>The ids of a hub's partitions.</summary>
    public async ValueTask<string[]> PartitionsAsync(string hub, CancellationToken cancellationToken) => _partitions.TryGetValue(hub, out var known)
        ? known
        : _partitions[hub] = await AskAsync(hub, producer => producer.GetPartitionIdsAsync(cancellationToken), cancellationToken);

    /// <summary>Asks for a hub's properties. Partitions that were added to it are known from then on.</summary>
    public async Task<EventHubProperties> PropertiesAsync(string hub, CancellationToken cancellationToken)
    {
        var properties = await AskAsync(hub, producer => producer.GetEventHubPropertiesAsync(cancellationToken), cancellationToken);
        _partitions[hub] = properties.PartitionIds;
        return properties;
    }

    /// <summary>Forgets the partitions of a hub that was deleted.</summary>
    public void Forget(string hub) => _partitions.TryRemove(hub, out _);

    /// <summary>Has the client of a hub send or tell something.</summary>
    /// <exception cref="EventHubException">The hub refuses, or cannot be reached.</exception>
    public Task<T> AskAsync<T>(string hub, Func<EventHubProducerClient, Task<T>> ask, CancellationToken cancellationToken) =>
        GuardAsync(hub, () => ask(Open(hub).Producer), cancellationToken);

    /// <summary>Makes a receiver of a partition's events; it connects when it is first read.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="group">The consumer group.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="from">The first event.</param>
    /// <param name="prefetch">How many events are fetched ahead.</param>
    /// <param name="epoch">Supersedes receivers of lower epochs; null for one of a few that read side by side.</param>
    public PartitionReceiver Receiver(string hub, string group, string partition, EventPosition from, int prefetch, long? epoch = null) =>
        new(group, partition, from, Open(hub).Connection, new PartitionReceiverOptions
        {
            PrefetchCount = prefetch,
            OwnerLevel = epoch,
            RetryOptions = s_retries,
            TrackLastEnqueuedEventProperties = false,
        });

    /// <summary>Turns a client's exceptions into those of this app.</summary>
    /// <exception cref="EventHubException">The hub refuses, or cannot be reached.</exception>
    public async Task<T> GuardAsync<T>(string hub, Func<Task<T>> work, CancellationToken cancellationToken)
    {
        try
        {
            return await work();
        }
        catch (Exception e) when (e is not (EventHubException or ObjectDisposedException) && !cancellationToken.IsCancellationRequested)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            var isAway = e is SocketException or IOException or TimeoutException or OperationCanceledException or EventHubsException { IsTransient: true };
            var isTooLarge = e is EventHubsException { Reason: EventHubsException.FailureReason.MessageSizeExceeded };
            var advice = isTooLarge ? " Put the data in storage and send its location." : "";
            throw new EventHubException(
                $"The event hub '{hub}' at {_settings.Value} {(isAway ? "cannot be reached" : "rejected the request")}: "
                + $"{e.Message}{advice}", e)
            { IsTooLarge = isTooLarge, IsUnreachable = isAway };
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _disposed = true;
        foreach (var hub in _hubs.Values.Where(hub => hub.IsValueCreated))
        {
            await hub.Value.Producer.DisposeAsync();
            await hub.Value.Connection.DisposeAsync();
        }
    }

    private (EventHubConnection Connection, EventHubProducerClient Producer) Open(string hub)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _hubs.GetOrAdd(hub, name => new Lazy<(EventHubConnection, EventHubProducerClient)>(() =>
        {
            var connection = _settings.Value.Connect(name);
            return (connection, new EventHubProducerClient(connection, new EventHubProducerClientOptions { RetryOptions = s_retries }));
        })).Value;
    }
}
