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
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } => "nothing listens there",
            SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData } => "there is no host of that name",
            AuthenticationException inner => $"there is no secure connection ({inner.Message.TrimEnd('.')}); is it http, not https",
            { } inner => inner.Message.TrimEnd('.'),
            null => e.Message.TrimEnd('.'),
        };
        return $"The app at {app} cannot be reached: {reason}.";
    }
}
