using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Pipeline.Streams;

namespace Pipeline.Embedded.EventHubs.Output;

/// <summary>The senders of a host's outputs: one for each connection, made when it is first used.</summary>
/// <param name="configuration">The settings, with the connections.</param>
internal sealed class EventHubSenders(IConfiguration configuration) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, Lazy<EventHubSender>> _senders = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The sender of a connection.</summary>
    public IEventHubSender Get(string connection) => _senders.GetOrAdd(connection, name => new Lazy<EventHubSender>(
        () => new EventHubSender(() => EventHubConnectionSettings.Read(configuration, name)))).Value;

    public async ValueTask DisposeAsync()
    {
        foreach (var sender in _senders.Values) await sender.Value.DisposeAsync();
    }
}
