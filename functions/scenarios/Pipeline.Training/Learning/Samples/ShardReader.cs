namespace Pipeline.Training;

/// <summary>Gives a worker the samples of a shard, in an order that depends only on the seed and the epoch.</summary>
internal interface IShardReader
{
    /// <summary>The memory that it holds.</summary>
    long Bytes { get; }

    /// <summary>Writes as many samples as there are targets, from a position in an epoch's order.</summary>
    void Read(int epoch, int first, Span<float> inputs, Span<float> targets, CancellationToken ct);
}

/// <summary>A shard that is in memory as a whole.</summary>
internal sealed class LoadedShard(TrainingJob job, int shard, Samples samples) : IShardReader
{
    private (int Epoch, int[] Order) _shuffled = (-1, []);

    public long Bytes => (long)samples.Count * samples.Stride;

    public void Read(int epoch, int first, Span<float> inputs, Span<float> targets, CancellationToken ct)
    {
        if (_shuffled.Epoch != epoch) _shuffled = (epoch, job.Shuffle(samples.Count, epoch, shard));
        job.Batches.Make(samples, _shuffled.Order.AsSpan(first, targets.Length), shard, epoch, inputs, targets);
    }
}
