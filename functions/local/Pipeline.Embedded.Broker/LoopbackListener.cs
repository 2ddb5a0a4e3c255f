using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.EventHubs;

/// <summary>Listens on the loopback addresses, of IPv4 and of IPv6 where the machine has it, under one port.</summary>
internal sealed class LoopbackListener : IAsyncDisposable
{
    private const int Backlog = 512;
    private const int Attempts = 20;
    private const int MostConnections = 1000;

    private readonly Socket[] _sockets;
    private readonly string _who;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private Task _accepting = Task.CompletedTask;

    /// <summary>Takes a port; clients wait until <see cref="Accept"/>.</summary>
    /// <param name="port">The port; 0 for any that is free on both.</param>
    /// <param name="who">Who listens, for messages.</param>
    /// <param name="logger">Where is said that a client was refused.</param>
    /// <param name="also">Another address to listen on, which may be 0.0.0.0 or [::].</param>
    /// <exception cref="BrokerException">The port is in use.</exception>
    public LoopbackListener(int port, string who, ILogger logger, IPAddress? also = null)
    {
        (_sockets, _who, _logger) = (Listen(port, who, also), who, logger);
        Port = ((IPEndPoint)_sockets[0].LocalEndPoint!).Port;
    }

    /// <summary>The port that it listens on.</summary>
    public int Port { get; }

    /// <summary>Lets clients in.</summary>
    /// <param name="connected">How many there are.</param>
    /// <param name="serve">Takes the next one.</param>
    public void Accept(Func<int> connected, Action<Socket> serve) => _accepting = Task.WhenAll(_sockets.Select(socket => AcceptAsync(socket, connected, serve)));

    /// <summary>Lets no more clients in.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var socket in _sockets) socket.Dispose();
        await _accepting;
        _stop.Dispose();
    }

    private async Task AcceptAsync(Socket listening, Func<int> connected, Action<Socket> serve)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var client = await listening.AcceptAsync(_stop.Token);
                if (connected() < MostConnections)
                {
                    serve(client);
                    continue;
                }

                _logger.LogWarning("A client was rejected: {Count} are already connected to the {Who}.", MostConnections, _who);
                client.Dispose();
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                _logger.LogDebug(e, "A client disconnected while connecting.");
            }
        }
    }

    private static Socket[] Listen(int port, string who, IPAddress? also)
    {
        // A wildcard includes the loopback address of its family.
        var v4 = IPAddress.Any.Equals(also) ? also : IPAddress.Loopback;
        var v6 = IPAddress.IPv6Any.Equals(also) ? also : IPAddress.IPv6Loopback;
        for (var attempt = 1; ; attempt++)
        {
            var (sockets, isLast) = (new List<Socket>(), false);
            try
            {
                sockets.Add(Listen(v4, port));
                var taken = ((IPEndPoint)sockets[0].LocalEndPoint!).Port;
                if (also is not null && !also.Equals(v4) && !also.Equals(v6)) sockets.Add(Listen(also, taken));
                isLast = true;
                if (Socket.OSSupportsIPv6) sockets.Add(Listen(v6, taken));
                return [.. sockets];
            }
            catch (SocketException e) when (isLast
                && e.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported)
            {
                // The machine knows IPv6 but has no such loopback address.
                return [.. sockets];
            }
            catch (SocketException e)
            {
                foreach (var socket in sockets) socket.Dispose();
                if (port == 0 && attempt < Attempts) continue;
                throw new BrokerException($"The {who} cannot listen on port {port}: {e.Message}. Stop the program using it, or choose another port (0 picks a free one).", e);
            }
        }
    }

    private static Socket Listen(IPAddress address, int port)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (OperatingSystem.IsWindows()) socket.ExclusiveAddressUse = true;
            socket.Bind(new IPEndPoint(address, port));
            socket.Listen(Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
