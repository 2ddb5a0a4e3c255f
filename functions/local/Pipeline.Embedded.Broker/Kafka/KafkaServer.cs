using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs.Kafka.Groups;
using Pipeline.Embedded.EventHubs.Kafka.Topics;

namespace Pipeline.Embedded.EventHubs.Kafka;

/// <summary>Serves the hubs over the Kafka protocol, on the loopback addresses, to each client that connects.</summary>
internal sealed class KafkaServer : IAsyncDisposable
{
    private static readonly TimeSpan s_farewellTime = TimeSpan.FromSeconds(2);

    private readonly LoopbackListener _listener;
    private readonly KafkaServices _services;
    private readonly ConcurrentDictionary<KafkaConnection, Task> _clients = [];

    private KafkaServer(LoopbackListener listener, KafkaServices services)
    {
        (_listener, _services) = (listener, services);
        listener.Accept(() => _clients.Count, Serve);
    }

    /// <summary>The port that it listens on.</summary>
    public int Port => _listener.Port;

    /// <summary>Listens.</summary>
    /// <exception cref="BrokerException">The port is in use.</exception>
    public static KafkaServer Start(int port, HubStore store, string key, TimeProvider time, ILogger logger) =>
        new(new LoopbackListener(port, "Kafka endpoint", logger), new KafkaServices(
            store.Hubs, new TopicWriter(store.Hubs, logger), new GroupCoordinator(time), new CommittedOffsets(store.Hubs, logger),
            new PlainCredentials(key), new TopicCreator(store), time, logger));

    /// <summary>Takes no more clients, and lets those that are there go, with an answer to what they have sent.</summary>
    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        var clients = _clients.ToArray();
        foreach (var (client, _) in clients) client.Stop();
        var ended = Task.WhenAll(clients.Select(client => client.Value));
        try
        {
            await ended.WaitAsync(s_farewellTime);
        }
        catch (TimeoutException)
        {
            // Those that do not take their answers are cut off.
            foreach (var (client, _) in clients) client.Dispose();
            await ended;
        }

        _services.Groups.Dispose();
    }

    private void Serve(Socket socket)
    {
        var client = new KafkaConnection(socket, _services);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _clients[client] = ended.Task;
        _ = ServeAsync(client, ended);
    }

    private async Task ServeAsync(KafkaConnection client, TaskCompletionSource ended)
    {
        try
        {
            await client.RunAsync();
        }
        catch (Exception e)
        {
            _services.Logger.LogError(e, "A Kafka client connection failed.");
        }

        _clients.TryRemove(client, out _);
        ended.SetResult();
    }
}
