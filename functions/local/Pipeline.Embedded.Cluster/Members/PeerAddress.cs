using System.Net.WebSockets;
using System.Security.Cryptography;

namespace Pipeline.Embedded.Cluster;

/// <summary>Where a member, or one of its tasks, listens for its peers.</summary>
/// <param name="Url">Its WebSocket.</param>
/// <param name="Certificate">The SHA-256 hash of the member's certificate, which need not name that host; null without TLS.</param>
internal sealed record PeerAddress(Uri Url, string? Certificate)
{
    /// <summary>The header with which a peer proves that it is a member.</summary>
    public const string TokenHeader = "x-pipeline-peer";

    /// <summary>A socket that accepts only this certificate. It is not connected yet.</summary>
    public ClientWebSocket CreateSocket(string token)
    {
        var socket = new ClientWebSocket();
        socket.Options.Proxy = null;
        socket.Options.SetRequestHeader(TokenHeader, token);
        socket.Options.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            certificate is not null && certificate.GetCertHashString(HashAlgorithmName.SHA256) == Certificate;
        return socket;
    }
}
