using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>
/// Lets clients speak AMQP through a web socket on the port of plain AMQP: where that is in the connection string, they look for both
/// there.
/// </summary>
internal static class WebSocketHandshake
{
    private const string Path = "/$servicebus/websocket";
    private const int LongestRequest = 8 << 10;

    // What the answer to a key is made with (RFC 6455, section 1.3).
    private const string AcceptSuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    private static readonly string[] s_protocols = ["AMQPWSB10", "amqp"];

    /// <summary>Waits for the client's first word, and returns what AMQP comes and goes on.</summary>
    /// <exception cref="IOException">The client wants something else, which it has been told, or has left.</exception>
    public static async Task<Stream> OpenAsync(Socket socket)
    {
        var plain = new NetworkStream(socket, ownsSocket: true);
        var first = new byte[1];
        await socket.ReceiveAsync(first, SocketFlags.Peek);
        // An HTTP request starts with GET, AMQP with its name.
        if (first[0] != 'G') return plain;

        var (path, headers) = Parse(await ReadRequestAsync(plain));
        var protocol = s_protocols.FirstOrDefault(headers.GetValueOrDefault("Sec-WebSocket-Protocol", "").Split(',', StringSplitOptions.TrimEntries).Contains);
        if (path.TrimEnd('/') != Path || protocol is null || !headers.TryGetValue("Sec-WebSocket-Key", out var key))
        {
            const string Advice = "This port speaks AMQP, directly or over a WebSocket at " + Path + ".\n";
            await plain.WriteAsync(Encoding.ASCII.GetBytes(
                $"HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: {Advice.Length}\r\nConnection: close\r\n\r\n{Advice}"));
            throw new IOException($"The client requested '{path}' over HTTP.");
        }

        var accept = Convert.ToBase64String(Sha1(key + AcceptSuffix));
        await plain.WriteAsync(Encoding.ASCII.GetBytes(
            $"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: {accept}\r\nSec-WebSocket-Protocol: {protocol}\r\n\r\n"));
        var webSocket = WebSocket.CreateFromStream(plain, new WebSocketCreationOptions { IsServer = true, SubProtocol = protocol });
        return WebSocketStream.Create(webSocket, WebSocketMessageType.Binary, ownsWebSocket: true);
    }

    // Nothing comes behind the request before it is answered.
    private static async Task<string> ReadRequestAsync(NetworkStream stream)
    {
        var request = new byte[LongestRequest];
        var length = 0;
        while (!request.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
        {
            var read = length < LongestRequest ? await stream.ReadAsync(request.AsMemory(length)) : 0;
            length += read > 0 ? read : throw new IOException($"The client's HTTP request exceeds {LongestRequest} bytes.");
        }

        return Encoding.ASCII.GetString(request, 0, length);
    }

    private static (string Path, Dictionary<string, string> Headers) Parse(string request)
    {
        var lines = request.Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var line in lines.Skip(1))
        {
            var at = line.IndexOf(':', StringComparison.Ordinal);
            if (at > 0) headers[line[..at]] = line[(at + 1)..].Trim();
        }

        return (lines[0].Split(' ').ElementAtOrDefault(1) ?? "", headers);
    }

    // The protocol's choice; nothing is protected by it.
#pragma warning disable CA5350
    private static byte[] Sha1(string text) => SHA1.HashData(Encoding.ASCII.GetBytes(text));
#pragma warning restore CA5350
}
