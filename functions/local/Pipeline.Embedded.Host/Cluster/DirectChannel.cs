using System.Collections.Concurrent;
using System.Net.WebSockets;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using static Pipeline.Embedded.Cluster.PeerEndpoint;

namespace Pipeline.Embedded.Cluster;

/// <summary>A task's end of the <see cref="DirectTransport"/>: one connection to each peer that it sends to, and one from each.</summary>
internal sealed class DirectChannel(DirectTransport transport, PeerGroup group, TimeProvider time) : IPeerChannel
{
    private static readonly TimeSpan s_handshakeTimeout = TimeSpan.FromSeconds(10);

    private readonly PeerInbox _inbox = new(time);
    private readonly ConcurrentDictionary<int, ClientWebSocket> _outgoing = new();
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task SendAsync(int to, string name, byte[] message, WaitCheck check, CancellationToken ct)
    {
        var socket = _outgoing.GetValueOrDefault(to) ?? await ConnectAsync(to, check, ct);
        try
        {
            foreach (var frame in PeerInbox.Frames(group.Self, name, message))
                await PeerPolling.WaitAsync(socket.SendAsync(frame, WebSocketMessageType.Binary, true, default), check, time, ct);
        }
        catch (Exception e) when (IsBroken(e) && !ct.IsCancellationRequested)
        {
            throw Lost(to, e);
        }
    }

    public Task<byte[]> ReceiveAsync(int from, string name, WaitCheck check, CancellationToken ct) =>
        _inbox.ReceiveAsync(from, name, check, ct);

    /// <summary>Takes a peer's frames until either end is done, and disposes the socket.</summary>
    public async Task ListenAsync(int from, WebSocket socket)
    {
        using (socket)
        {
            if (await Task.WhenAny(ReadAsync(from, socket), _disposed.Task) == _disposed.Task) socket.Abort();
        }
    }

    public async ValueTask DisposeAsync()
    {
        transport.Forget(group.IdOf(group.Self), this);
        _disposed.TrySetResult();
        using var timeout = new CancellationTokenSource(s_handshakeTimeout);
        await Task.WhenAll(_outgoing.Values.Select(CloseAsync)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The peer answers when it has read all that was sent.
        async Task CloseAsync(ClientWebSocket socket)
        {
            using (socket) await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, timeout.Token);
        }
    }

    private ExchangeException Lost(int peer, Exception? cause) =>
        new($"The connection of task {group.Self} to task {peer} was lost.", cause);

    private async Task<ClientWebSocket> ConnectAsync(int to, WaitCheck check, CancellationToken ct)
    {
        var address = await transport.FindAsync(group, to, check, ct);
        var socket = _outgoing[to] = address.CreateSocket(transport.TokenFor(group.IdOf(to), group.Self));
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(s_handshakeTimeout);
        try
        {
            await socket.ConnectAsync(new Uri(address.Url, $"{group.Self}"), timeout.Token);
            return socket;
        }
        catch (Exception e) when (IsBroken(e) && !ct.IsCancellationRequested)
        {
            throw new ExchangeException($"The member at {address.Url.Authority} cannot be reached. Check its --listen and --advertise, "
                + $"or set {PeerExchange.Setting} to blobs.", e);
        }
    }

    private async Task ReadAsync(int from, WebSocket socket)
    {
        // A frame that is too long fills the last byte.
        var buffer = new byte[PeerInbox.FrameBytes + 1];
        try
        {
            for (var length = 0; length < buffer.Length;)
            {
                var part = await socket.ReceiveAsync(buffer.AsMemory(length), default);
                if (part.MessageType == WebSocketMessageType.Close) break;
                length += part.Count;
                if (!part.EndOfMessage) continue;
                _inbox.Add(buffer.AsSpan(0, length));
                length = 0;
            }

            _inbox.Close(from, Lost(from, null));
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default);
        }
        catch (Exception e) when (IsBroken(e) || e is ExchangeException)
        {
            _inbox.Close(from, Lost(from, e));
        }
    }
}
