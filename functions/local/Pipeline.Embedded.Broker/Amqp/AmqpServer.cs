using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>Serves the hubs over AMQP, on the loopback addresses, to each client that connects.</summary>
internal sealed class AmqpServer : IAsyncDisposable
{
    private static readonly TimeSpan s_handshakeTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_farewellTime = TimeSpan.FromSeconds(2);

    private readonly LoopbackListener _listener;
    private readonly AmqpServices _services;
    private readonly ConcurrentDictionary<ClientTransport, Client> _clients = [];

    private AmqpServer(LoopbackListener listener, AmqpServices services)
    {
        (_listener, _services) = (listener, services);
        listener.Accept(() => _clients.Count, Serve);
    }

    /// <summary>The port that it listens on.</summary>
    public int Port => _listener.Port;

    /// <summary>The bytes that wait to leave to all consumers.</summary>
    public long UnsentBytes => _clients.Values.Sum(client => client.Connection.UnsentBytes);

    /// <summary>Listens.</summary>
    /// <exception cref="BrokerException">The port is in use.</exception>
    public static AmqpServer Start(
        int port, IPAddress? address, IReadOnlyDictionary<string, EventHub> hubs, SharedAccessTokens tokens, TimeProvider time,
        ILogger logger) =>
        new(new LoopbackListener(port, "Event Hubs endpoint", logger, address), new AmqpServices(hubs, tokens, time, logger));

    /// <summary>Takes no more clients, and lets those that are there go.</summary>
    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        var clients = _clients.ToArray();
        foreach (var (_, client) in clients) client.Connection.Close();
        try
        {
            await Task.WhenAll(clients.Select(client => client.Value.Closed.Task)).WaitAsync(s_farewellTime);
        }
        catch (TimeoutException)
        {
            // Those that do not answer are cut off.
        }

        foreach (var (transport, _) in clients) transport.Close();
    }

    private void Serve(Socket socket)
    {
        var transport = new ClientTransport(socket);
        var client = new Client(new ClientConnection(transport, Port, _services));
        _clients[transport] = client;
        var handshake = _services.Time.CreateTimer(_ =>
        {
            if (transport.Connection is null) transport.Close();
        }, null, s_handshakeTime, Timeout.InfiniteTimeSpan);
        transport.Closed = () =>
        {
            handshake.Dispose();
            _clients.TryRemove(transport, out _);
            client.Closed.TrySetResult();
        };
        client.Connection.Start();
    }

    private sealed record Client(ClientConnection Connection)
    {
        public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
