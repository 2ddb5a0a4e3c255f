using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Pipeline.Embedded.Http;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// A route for WebSockets between members, on the port and with the certificate of their API. A peer proves that it is a member with a
/// token that is derived from the cluster's master key, and holds for one sender and one receiver.
/// </summary>
internal sealed class PeerEndpoint(string route, string masterKey, ServerCertificate? certificate)
{
    /// <summary>Whether an exception means that a socket is closed or cannot be opened.</summary>
    public static bool IsBroken(Exception e) =>
        e is WebSocketException or IOException or OperationCanceledException or ObjectDisposedException;

    /// <summary>The address of a receiver on this member. A sender appends its own name to it.</summary>
    public PeerAddress AddressOf(string receiver, Uri member) => new(
        new UriBuilder(member) { Scheme = certificate is null ? "ws" : "wss", Path = $"{route}/{receiver}/" }.Uri,
        certificate?.Current(_ => { }).TargetCertificate.GetCertHashString(HashAlgorithmName.SHA256));

    public string TokenFor(string receiver, string sender) => Convert.ToHexString(
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(masterKey), Encoding.UTF8.GetBytes($"{route}/{receiver}/{sender}")));

    /// <param name="routes">The app's routes.</param>
    /// <param name="findListener">Gives what serves the socket of a receiver and a sender; null if the receiver is not here.</param>
    public void Map(IEndpointRouteBuilder routes, Func<string, string, Func<WebSocketManager, Task>?> findListener)
    {
        var pipeline = routes.CreateApplicationBuilder().UseWebSockets();
        pipeline.Run(async http =>
        {
            var (receiver, sender) = ((string)http.GetRouteValue("receiver")!, (string)http.GetRouteValue("sender")!);
            if (!HostKeys.Equal(http.Request.Headers[PeerAddress.TokenHeader], TokenFor(receiver, sender)))
                http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            else if (http.WebSockets.IsWebSocketRequest && findListener(receiver, sender) is { } listen)
                await listen(http.WebSockets);
            else
                http.Response.StatusCode = StatusCodes.Status404NotFound;
        });
        routes.MapGet(route + "/{receiver}/{sender}", pipeline.Build());
    }
}
