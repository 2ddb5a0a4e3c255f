using System.Net;

namespace Pipeline.Embedded.Cluster;

/// <summary>Which member hosts the embedded event hubs. The events are in that member's folder.</summary>
/// <param name="Id">The id of the hubs' folder; empty while the member is asked to start new ones.</param>
/// <param name="Member">The member's name.</param>
/// <param name="Machine">Its machine.</param>
/// <param name="Host">Its host name or IP address.</param>
/// <param name="Port">The AMQP port; 0 until the hubs have started.</param>
internal sealed record EventHubsLocation(string Id, string Member, string Machine, string Host, int Port)
{
    /// <summary>The document's name in the cluster's container.</summary>
    public const string Path = "event-hubs.json";

    /// <summary>Whether only members on the same machine can connect.</summary>
    public bool IsLoopback() => Host == "localhost" || (IPAddress.TryParse(Host, out var address) && IPAddress.IsLoopback(address));
}
