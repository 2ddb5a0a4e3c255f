using System.Net.Security;
using System.Net.Sockets;

namespace Pipeline.Gateway;

/// <summary>The start of a connection: TLS, the startup message and the password. It owns the socket.</summary>
internal sealed class Handshake(Socket socket, GatewayOptions options) : IAsyncDisposable
{
    private const int CancelRequest = 80877102;
    private const int SslRequest = 80877103;
    private const int GssRequest = 80877104;
    private const int MajorVersion = 3;
    private const int CleartextPassword = 3;
    private const int MaxBytes = 10_000;

    private readonly CancellationTokenSource _timeout = new(options.StartupTimeout);
    private readonly MessageWriter _out = new();

    /// <summary>The connection. It is not buffered, so nothing that was sent before TLS can count as encrypted.</summary>
    public Stream Stream { get; private set; } = new NetworkStream(socket, ownsSocket: true);

    /// <summary>Returns the client's parameters; null if it only wants to cancel a query.</summary>
    public async Task<Dictionary<string, string>?> ReadStartupAsync(Action<long> cancel, CancellationToken stop)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stop, _timeout.Token);
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        for (var requests = 0; ; requests++)
        {
            var message = await Message.ReadUntypedAsync(Stream, MaxBytes, linked.Token);
            switch (message.Int32())
            {
                case CancelRequest:
                    cancel(message.Int64());
                    return null;
                case SslRequest when options.Certificate is { } certificate && Stream is not SslStream:
                    await Stream.WriteAsync("S"u8.ToArray(), linked.Token);
                    var secure = new SslStream(Stream);
                    Stream = secure;
                    await secure.AuthenticateAsServerAsync(
                        new SslServerAuthenticationOptions { ServerCertificateContext = certificate() }, linked.Token);
                    break;
                case SslRequest or GssRequest when requests < 2:
                    await Stream.WriteAsync("N"u8.ToArray(), linked.Token);
                    break;
                case var version when version >> 16 == MajorVersion:
                    return !options.RequiresTls || Stream is SslStream ? ReadParameters(message, minorVersion: version & 0xFFFF)
                        : throw new PgException(SqlState.NotAuthorized, "This endpoint requires TLS. Connect with sslmode=require.");
                default:
                    throw PgException.Protocol("This endpoint speaks version 3 of PostgreSQL's protocol.");
            }
        }
    }

    /// <summary>Asks for the password, and has the app check it.</summary>
    public async Task<QueryApi> SignInAsync(SessionSettings settings, CancellationToken stop)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stop, _timeout.Token);
        await _out.Begin('R').Int32(CleartextPassword).End().FlushAsync(Stream, linked.Token);
        var message = await Message.ReadAsync(Stream, MaxBytes, linked.Token);
        return message.Type == 'p' ? await QueryApi.SignInAsync(options, message.String(), settings, linked.Token)
            : throw PgException.Protocol("Expected a password.");
    }

    /// <summary>Sends a fatal error, if the client still listens.</summary>
    public async Task RejectAsync(PgException error)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        await _out.Error(error, "FATAL").FlushAsync(Stream, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DiscardInputAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await Stream.DisposeAsync();
        _timeout.Dispose();
    }

    // Closing a socket with unread input resets the connection, and Windows then drops the error before the client has read it.
    private async Task DiscardInputAsync(CancellationToken ct)
    {
        if (socket.Available > 0) await socket.ReceiveAsync(new byte[Math.Min(socket.Available, MaxBytes)], ct);
    }

    private Dictionary<string, string> ReadParameters(Message message, int minorVersion)
    {
        var parameters = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while (message.String() is { Length: > 0 } name) parameters[name] = message.String();
        message.End();
        var extensions = parameters.Keys.Where(name => name.StartsWith("_pq_.", StringComparison.Ordinal)).ToList();
        if (minorVersion == 0 && extensions.Count == 0) return parameters;
        _out.Begin('v').Int32(MajorVersion << 16).Int32(extensions.Count);
        extensions.ForEach(name => _out.String(name));
        _out.End();
        return parameters;
    }
}
