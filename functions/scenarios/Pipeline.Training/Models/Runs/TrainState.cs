using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>All that a training has learnt up to a round: with the spec and the data, everything that follows is determined by it. All
/// randomness follows from the seed and the place in the training, so there is no generator to be kept.</summary>
/// <param name="Round">How many rounds are done.</param>
/// <param name="Weights">The network's weights.</param>
/// <param name="Buffers">The network's buffers.</param>
/// <param name="Slots">What the optimiser keeps: none, or as many numbers as there are weights, once or twice.</param>
internal sealed record TrainState(int Round, float[] Weights, float[] Buffers, float[][] Slots)
{
    /// <summary>The state before the first round.</summary>
    public static TrainState First(TrainingSpec spec, Network network) => new(
        0, network.FirstWeights(spec.Seed), network.FirstBuffers(), [.. Enumerable.Range(0, network.Program?.Slots ?? spec.Optimizer.Slots()).Select(_ => new float[network.WeightCount])]);

    /// <summary>As a checkpoint.</summary>
    public byte[] ToBytes() => ToBytes<float[]>(Round, [Weights, Buffers, .. Slots], values => values);

    /// <summary>The checkpoint of some weights, buffers and slots, in this order.</summary>
    public static byte[] ToBytes<T>(int round, IReadOnlyList<T> vectors, Func<T, ReadOnlySpan<float>> valuesOf)
    {
        var length = (2 * sizeof(int)) + vectors.Sum(vector => sizeof(int) + (valuesOf(vector).Length * sizeof(float)));
        return SealedBytes.Write("PLCP"u8, length, writer =>
        {
            writer.Write(round);
            writer.Write(vectors.Count - 2);
            foreach (var vector in vectors)
            {
                writer.Write(valuesOf(vector).Length);
                writer.Write(MemoryMarshal.AsBytes(valuesOf(vector)));
            }
        });
    }

    /// <summary>From a checkpoint.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static TrainState FromBytes(byte[] bytes)
    {
        using var reader = SealedBytes.Read("PLCP"u8, bytes);
        var round = reader.ReadInt32();
        var slots = reader.ReadInt32();
        var vectors = Enumerable.Range(0, slots + 2).Select(_ => reader.ReadFloats(reader.ReadInt32())).ToList();
        return new TrainState(round, vectors[0], vectors[1], [.. vectors.Skip(2)]);
    }
}
