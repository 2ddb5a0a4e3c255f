using System.Globalization;
using Pipeline.Jobs.Exchange;

namespace Pipeline.Training;

/// <summary>
/// Sums the gradients of all workers by a reduce-scatter and an all-gather: each adds up one shard of the values, in the order of the
/// <see cref="SliceTree"/>, and sends the sum to the others. Frozen values do not travel.
/// </summary>
internal sealed class AllReduce(IPeerChannel channel, TrainingJob job, RoundTask task, Meter meter)
{
    // A worker receives at most this many times the trainable values in a round.
    private const int MaxReceived = 2;
    private const int BlockLength = 8_192;

    private readonly int[] _others = [.. Enumerable.Range(0, task.Workers).Where(worker => worker != task.Worker)];

    /// <summary>The slices of each worker: as even as can be, unless that leaves so many pieces that a worker receives too much.</summary>
    public static List<(int Low, int High)> AssignSlices(int workers, int slices)
    {
        for (var (unit, units) = (1, slices); units >= workers; (unit, units) = (2 * unit, (units + 1) / 2))
        {
            var ranges = Enumerable.Range(0, workers).Select(worker => RoundTask.Slices(worker, workers, units))
                .Select(range => (Low: range.Low * unit, High: Math.Min(range.High * unit, slices))).ToList();
            var pieces = ranges.ConvertAll(range => SliceTree.CountPieces(range.Low, range.High, slices));
            var foreign = pieces.Sum() - pieces.Min();
            if (IsSharded(workers) ? foreign + workers - 1 <= MaxReceived * workers : foreign <= MaxReceived) return ranges;
        }

        return SliceTree.Subtrees(workers, slices);
    }

    /// <summary>The sum of all workers' pieces. It reuses the memory of this worker's.</summary>
    /// <exception cref="ExchangeException">A connection is lost, or a message is corrupt.</exception>
    public async Task<Piece> SumAsync(int round, IReadOnlyList<Piece> own, Func<WaitCheck> watch, CancellationToken ct)
    {
        if (_others.Length == 0) return SliceTree.Sum(own, job.SliceCount);
        var scattered = await SwapAsync("part", worker => GradientMessage.Encode(own, RangesOf(worker)));
        var sum = meter.Compute(() => Reduce(own, [.. scattered.SelectMany(all => all)]));
        if (IsSharded(task.Workers))
        {
            var message = GradientMessage.Encode([sum], RangesOf(task.Worker));
            foreach (var (worker, shard) in _others.Zip(await SwapAsync("sum", _ => message))) Place(shard[0].Values, worker, sum.Values);
        }

        return sum;

        async Task<List<GradientShard>[]> SwapAsync(string phase, Func<int, byte[]> messageFor)
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"{round:D8}/{task.Attempt}.{phase}.");
            await meter.ExchangeAsync(() => Task.WhenAll(_others.Select(to => SendAsync(to, name, messageFor(to)))));
            var received = await meter.WaitAsync(() => Task.WhenAll(_others.Select(from => channel.ReceiveAsync(from, name, watch(), ct))));
            meter.BytesReceived += received.Sum(message => message.LongLength);
            return meter.Exchange(() => Array.ConvertAll(received, message => GradientMessage.Decode(message).ToList()));
        }

        Task SendAsync(int to, string name, byte[] message)
        {
            meter.BytesSent += message.Length;
            return channel.SendAsync(to, name, message, watch(), ct);
        }
    }

    // Two workers receive no more if each sums everything, and save the second message.
    private static bool IsSharded(int workers) => workers > 2;

    // Sums this worker's shard into its first piece. It goes by blocks that stay in the processor's cache.
    private Piece Reduce(IReadOnlyList<Piece> own, List<GradientShard> foreign)
    {
        var headers = own.Select(piece => piece with { Values = [] }).Concat(foreign.Select(shard => shard.Header)).ToList();
        var blocks = headers.ConvertAll(header => header with { Values = new float[BlockLength] });
        var offset = 0;
        foreach (var range in RangesOf(task.Worker))
        {
            for (var start = range.Start.Value; start < range.End.Value; start += BlockLength)
            {
                var length = Math.Min(BlockLength, range.End.Value - start);
                for (var i = 0; i < own.Count; i++) own[i].Values.AsSpan(start, length).CopyTo(blocks[i].Values);
                for (var i = 0; i < foreign.Count; i++) foreign[i].Values.Slice(offset, length).CopyTo(blocks[own.Count + i].Values);
                var sum = SliceTree.Combine(blocks, job.SliceCount, (first, second) => SliceTree.Add(first, second, first.Values));
                sum[0].Values.AsSpan(0, length).CopyTo(own[0].Values.AsSpan(start));
                offset += length;
            }
        }

        return SliceTree.Sum(headers, job.SliceCount) with { Values = own[0].Values };
    }

    private void Place(ReadOnlySpan<float> shard, int worker, float[] values)
    {
        foreach (var range in RangesOf(worker))
        {
            var target = values.AsSpan(range);
            shard[..target.Length].CopyTo(target);
            shard = shard[target.Length..];
        }
    }

    // Of the weights, and of the buffers.
    private Range[] RangesOf(int worker)
    {
        var (frozen, weights) = (job.Network.Frozen, job.Network.WeightCount);
        return [Share(frozen.Weights, weights), Share(weights + frozen.Buffers, weights + job.Network.BufferCount)];

        Range Share(int start, int end)
        {
            var (low, high) = IsSharded(task.Workers) ? RoundTask.Slices(worker, task.Workers, end - start) : (0, end - start);
            return (start + low)..(start + high);
        }
    }
}
