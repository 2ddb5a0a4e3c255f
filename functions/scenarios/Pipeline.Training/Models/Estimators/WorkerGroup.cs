using System.IO.Hashing;
using System.Runtime.InteropServices;
using Pipeline.Jobs.Exchange;

namespace Pipeline.Training;

/// <summary>Blocking collective operations of the workers that train one estimator. All must call them in the same order.</summary>
/// <param name="task">This worker's task.</param>
/// <param name="channel">Its channel.</param>
/// <param name="watch">Makes the check of a wait, given the number of earlier operations.</param>
/// <param name="ct">Ends every wait.</param>
internal sealed class WorkerGroup(RoundTask task, IPeerChannel channel, Func<int, WaitCheck> watch, CancellationToken ct)
{
    private int _operations;

    public int Rank => task.Worker;

    public int Size => task.Workers;

    /// <summary>Sends each worker its message, and returns those for this one in the order of their senders.</summary>
    public byte[][] AllToAll(IReadOnlyList<byte[]> messages)
    {
        var number = _operations++;
        return Task.WhenAll(messages.Select((own, peer) => peer == Rank ? Task.FromResult(own) : SwapAsync(peer))).GetAwaiter().GetResult();

        async Task<byte[]> SwapAsync(int peer)
        {
            var name = $"{task.Attempt}/{number}.";
            await channel.SendAsync(peer, name, [.. XxHash3.Hash(messages[peer]), .. messages[peer]], watch(number), ct);
            var received = await channel.ReceiveAsync(peer, name, watch(number), ct);
            return received.Length >= sizeof(ulong) && received.AsSpan().StartsWith(XxHash3.Hash(received.AsSpan(sizeof(ulong))))
                ? received[sizeof(ulong)..] : throw new ExchangeException("A worker's message is corrupt.");
        }
    }

    /// <summary>The values of all workers, one worker after the other.</summary>
    public T[] AllGather<T>(T[] own) where T : unmanaged
    {
        if (Size == 1) return own;
        var parts = AllToAll([.. Enumerable.Repeat(MemoryMarshal.AsBytes(own.AsSpan()).ToArray(), Size)]);
        return [.. parts.SelectMany(part => MemoryMarshal.Cast<byte, T>(part).ToArray())];
    }
}
