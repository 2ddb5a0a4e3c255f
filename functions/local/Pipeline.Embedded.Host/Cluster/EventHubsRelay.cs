using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Forwards connections from a loopback port to the member that hosts the event hubs, wherever it is now. Clients and checkpoints thus
/// see the same namespace on every member, and need no restart when that member starts later or changes its address.
/// </summary>
internal sealed class EventHubsRelay : IAsyncDisposable
{
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(10);

    private readonly ClusterStore _store;
    private readonly ILogger _logger;
    private readonly LoopbackListener _listener;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<Socket, Task> _connections = new();
    private string? _lastError;

    public EventHubsRelay(ClusterStore store, ILogger logger)
    {
        (_store, _logger) = (store, logger);
        _listener = new LoopbackListener(0, "event hubs relay", logger);
        _listener.Accept(() => _connections.Count, client =>
        {
            var forwarding = _connections[client] = ForwardAsync(client);
            _ = forwarding.ContinueWith(_ => _connections.TryRemove(client, out var _), TaskScheduler.Default);
        });
    }

    public int Port => _listener.Port;

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        await _stopping.CancelAsync();
        await Task.WhenAll(_connections.Values);
        _stopping.Dispose();
    }

    private async Task ForwardAsync(Socket socket)
    {
        await using var client = new NetworkStream(socket, ownsSocket: true);
        using var hubs = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        try
        {
            socket.NoDelay = true;
            await ConnectAsync(hubs);
            _lastError = null;
        }
        catch (Exception e)
        {
            // Once per cause: clients retry every few seconds.
            if (!_stopping.IsCancellationRequested && Interlocked.Exchange(ref _lastError, e.Message) != e.Message)
                _logger.LogWarning("Streams wait for the event hubs: {Reason}", e.Message);
            return;
        }

        await using var server = new NetworkStream(hubs);
        Task[] copies = [client.CopyToAsync(server, closed.Token), server.CopyToAsync(client, closed.Token)];
        await Task.WhenAny(copies);
        await closed.CancelAsync();
        await Task.WhenAll(copies).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ConnectAsync(Socket hubs)
    {
        if (await _store.ReadAsync<EventHubsLocation>(EventHubsLocation.Path, _stopping.Token) is not { Port: > 0 } location)
            throw new ClusterException("no member hosts them yet. Start one with --role worker or --role hubs.");
        if (location.IsLoopback() && location.Machine != Environment.MachineName)
            throw new ClusterException($"member {location.Member} listens on its loopback address only. Restart it with --listen 0.0.0.0.");

        // That member's port may have become this relay's since it stopped.
        var unreachable =
            $"member {location.Member} is not reachable at {location.Host}:{location.Port}. Start it, or check its --advertise.";
        if (location.Machine == Environment.MachineName && location.Port == Port)
            throw new ClusterException(unreachable);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        timeout.CancelAfter(s_connectTimeout);
        try
        {
            await hubs.ConnectAsync(location.Host, location.Port, timeout.Token);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            throw new ClusterException(unreachable, e);
        }
    }
}
