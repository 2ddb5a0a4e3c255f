using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Pipeline.Gateway;

/// <summary>
/// A server for PostgreSQL's frontend/backend protocol, version 3.0. It stores nothing and grants nothing: each statement goes to the app's
/// HTTP API with the client's password as the key, and only queries of the system catalogs are answered here.
/// </summary>
internal sealed class GatewayServer : IAsyncDisposable
{
    private readonly GatewayOptions _options;
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConnectionSlots _slots;
    private readonly Task _accepting;

    /// <summary>Starts to listen.</summary>
    /// <exception cref="SocketException">The address cannot be used.</exception>
    public GatewayServer(GatewayOptions options)
    {
        _options = options;
        _slots = new ConnectionSlots(options.MaxConnections);
        _listener = new TcpListener(options.Address);
        _listener.Start();
        Address = (IPEndPoint)_listener.LocalEndpoint;
        _accepting = AcceptAsync();
    }

    public IPEndPoint Address { get; }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        var serving = new List<Task>();
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var socket = await _listener.AcceptSocketAsync(_stop.Token);
                serving.RemoveAll(task => task.IsCompleted);
                serving.Add(Task.Run(() => ServeAsync(socket)));
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The process may be out of file handles.
                await Task.Delay(100, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await Task.WhenAll(serving);
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var handshake = new Handshake(socket, _options);
        _slots.Accept(socket);
        var cancelKey = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) & long.MaxValue;
        try
        {
            if (await handshake.ReadStartupAsync(_slots.Cancel, _stop.Token) is not { } parameters) return;
            _slots.EnsureRoom();
            var settings = new SessionSettings(parameters, _options.IsPostgres);
            using var api = await handshake.SignInAsync(settings, _stop.Token);
            await using var session = new Session(api, settings, _options.Warn);
            var connection = new Connection(handshake.Stream, session, _options.Log);
            _slots.Admit(socket, cancelKey, connection, api.Key);
            await connection.RunAsync(cancelKey, _stop.Token);
        }
        catch (PgException e)
        {
            await handshake.RejectAsync(e);
        }
        catch (Exception e)
            when (e is IOException or SocketException or OperationCanceledException or AuthenticationException or ObjectDisposedException)
        {
            // The client has gone, was too slow, or does not speak TLS.
        }
        catch (Exception e)
        {
            _options.Log($"A SQL connection failed: {e}");
        }
        finally
        {
            _slots.Release(socket, cancelKey);
        }
    }
}
