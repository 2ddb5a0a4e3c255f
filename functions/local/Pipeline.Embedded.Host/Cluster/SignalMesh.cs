using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.Cluster;

/// <summary>Keeps a <see cref="SignalLink"/> to each other running member. Either of two members may open it.</summary>
internal sealed class SignalMesh(Membership membership, PeerEndpoint endpoint, ILogger logger)
{
    public const string Route = "runtime/signals";

    // The links grow with the square of the members. A larger cluster only polls.
    private const int MaxMembers = 32;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    private readonly MemberSignals _signals = membership.Signals;
    private readonly Lock _gate = new();

    // A member has two entries if both ends have opened a link at once.
    private readonly List<string> _linked = [];
    private List<string>? _others;
    private PeerAddress? _advertised;

    /// <summary>Accepts the links of other members.</summary>
    public void Map(IEndpointRouteBuilder routes, CancellationToken stopping) =>
        endpoint.Map(routes, (receiver, sender) => receiver != membership.Name ? null : async sockets =>
        {
            var context = new WebSocketAcceptContext { KeepAliveInterval = s_interval, KeepAliveTimeout = s_interval };
            await ServeAsync(sender, await sockets.AcceptWebSocketAsync(context), stopping);
        });

    /// <summary>Opens the links that are missing, until this member stops.</summary>
    /// <param name="url">The address at which the others reach this member.</param>
    /// <param name="stopping">Ends all links.</param>
    public async Task RunAsync(Uri url, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await RefreshAsync(url, stopping);
            }
            catch (Exception e)
            {
                logger.LogDebug("Cannot find the other members to exchange signals with: {Error}", e.Message);
            }

            await Task.Delay(s_interval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RefreshAsync(Uri url, CancellationToken stopping)
    {
        // The certificate may have been renewed.
        if (endpoint.AddressOf(membership.Name, url) is var address && address != _advertised)
        {
            await membership.Directory.AdvertiseAsync(membership.Name, address, stopping);
            _advertised = address;
        }

        var others = (await membership.Directory.ListRunningAsync(stopping)).FindAll(name => name != membership.Name);
        var unlinked = Update(() => _others = others);
        if (others.Count < MaxMembers) await Task.WhenAll(unlinked.Select(name => ConnectAsync(name, stopping)));
    }

    private async Task ConnectAsync(string member, CancellationToken stopping)
    {
        if (await membership.Directory.FindAddressAsync(member, stopping) is not { } address) return;
        var socket = address.CreateSocket(endpoint.TokenFor(member, membership.Name));
        (socket.Options.KeepAliveInterval, socket.Options.KeepAliveTimeout) = (s_interval, s_interval);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeout.CancelAfter(s_interval);
        try
        {
            await socket.ConnectAsync(new Uri(address.Url, membership.Name), timeout.Token);
            _ = ServeAsync(member, socket, stopping);
        }
        catch (Exception e) when (PeerEndpoint.IsBroken(e))
        {
            socket.Dispose();
            logger.LogDebug("Cannot exchange signals with member {Member} at {Address}: {Error}", member, address.Url.Authority, e.Message);
        }
    }

    private async Task ServeAsync(string member, WebSocket socket, CancellationToken stopping)
    {
        using (socket)
        {
            var running = new SignalLink(_signals, socket).RunAsync(stopping);
            Update(() => _linked.Add(member));
            _signals.WakeAll();
            await running;
            Update(() => _linked.Remove(member));
            _signals.WakeAll();
        }
    }

    // Returns the running members that have no link.
    private List<string> Update(Action change)
    {
        lock (_gate)
        {
            change();
            var unlinked = _others?.Except(_linked).ToList();
            _signals.HearsAllMembers = unlinked is [];
            return unlinked ?? [];
        }
    }
}
