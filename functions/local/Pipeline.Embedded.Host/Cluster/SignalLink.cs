using System.Buffers.Binary;
using System.Net.WebSockets;
using System.Threading.Channels;

namespace Pipeline.Embedded.Cluster;

/// <summary>Carries the <see cref="MemberSignals"/> of two members to each other, as two bytes each.</summary>
internal sealed class SignalLink(MemberSignals signals, WebSocket socket)
{
    private const int MaxWaiting = 1024;

    // A peer that does not read only misses signals.
    private readonly Channel<ushort> _outgoing = Channel.CreateBounded<ushort>(MaxWaiting);

    /// <summary>Runs until the socket breaks, or this member stops.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        signals.Published += Enqueue;
        Task[] directions = [SendAsync(ended.Token), ReceiveAsync(ended.Token)];
        await Task.WhenAny(directions);
        signals.Published -= Enqueue;
        await ended.CancelAsync();
        await Task.WhenAll(directions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Enqueue(ushort signal) => _outgoing.Writer.TryWrite(signal);

    private async Task SendAsync(CancellationToken ct)
    {
        var frame = new byte[sizeof(ushort)];
        await foreach (var signal in _outgoing.Reader.ReadAllAsync(ct))
        {
            BinaryPrimitives.WriteUInt16BigEndian(frame, signal);
            await socket.SendAsync(frame, WebSocketMessageType.Binary, endOfMessage: true, ct);
        }
    }

    private async Task ReceiveAsync(CancellationToken ct)
    {
        var frame = new byte[sizeof(ushort)];
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        while (true)
        {
            await stream.ReadExactlyAsync(frame, ct);
            signals.Wake(BinaryPrimitives.ReadUInt16BigEndian(frame));
        }
    }
}
