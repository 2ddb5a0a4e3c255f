using System.Net.Sockets;
using System.Security.Authentication;

namespace Pipeline;

/// <summary>Explains why an HTTP request got no response.</summary>
internal static class ConnectionErrors
{
    /// <summary>One sentence with the address and the cause.</summary>
    public static string Describe(Uri app, Exception e)
    {
        var reason = e.InnerException switch
        {
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } => "connection refused",
            SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData } => "host not found",
            AuthenticationException inner =>
                $"TLS handshake failed ({inner.Message.TrimEnd('.')}); the app may use http instead of https",
            { } inner => inner.Message.TrimEnd('.'),
            null => e.Message.TrimEnd('.'),
        };
        return $"Cannot reach the app at {app}: {reason}.";
    }
}
