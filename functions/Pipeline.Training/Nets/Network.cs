using static TorchSharp.torch;

namespace Pipeline.Training;

/// <summary>A network as built from its layers: what it computes, and where in the flat vectors its weights and buffers are.</summary>
internal sealed class Network
{
    private readonly IReadOnlyList<Layer> _layers;

    internal Network(
        IReadOnlyList<Layer> layers, IReadOnlyList<TensorSlot> weights, IReadOnlyList<TensorSlot> buffers, IReadOnlyList<string> description, FrozenLayers frozen)
    {
        _layers = layers;
        Frozen = frozen;
        (Weights, Buffers, Description) = (weights, buffers, description);
        ConvolutionCount = weights.Count(w => w.Shape.Count == 4);
    }

    /// <summary>What of it is somebody's own; null for nothing.</summary>
    public TrainingProgram? Program { get; init; }

    /// <summary>Replaces category numbers with their vectors, in front of the first layer; null for none.</summary>
    public Layer? Embedding { get; init; }

    /// <summary>Makes the first weights of a seed; null where they follow from <see cref="Weights"/>.</summary>
    public Func<long, float[]>? Start { get; init; }

    /// <summary>What is learnt.</summary>
    public IReadOnlyList<TensorSlot> Weights { get; }

    /// <summary>What is kept without being learnt: the statistics of batches.</summary>
    public IReadOnlyList<TensorSlot> Buffers { get; }

    /// <summary>The layers for people, a line each.</summary>
    public IReadOnlyList<string> Description { get; }

    /// <summary>What of it is not learnt.</summary>
    public FrozenLayers Frozen { get; }

    /// <summary>How many weights it has.</summary>
    public int WeightCount => Weights.Sum(w => w.Length);

    /// <summary>How many of its layers are convolutions.</summary>
    public int ConvolutionCount { get; }

    /// <summary>How many values its buffers have.</summary>
    public int BufferCount => Buffers.Sum(b => b.Length);

    /// <summary>What it makes of samples.</summary>
    public Tensor Forward(Tensor input, Pass pass)
    {
        var asTheyAre = pass with { Training = false };
        input = Embedding?.Forward(input, pass) ?? input;
        foreach (var (index, layer) in _layers.Index())
        {
            var current = index < Frozen.Layers ? asTheyAre : pass;
            input = layer is PoolingLayer { IsMax2x2: true } && MaxPool2x2.Supports(input)
                ? current.Pool(input)
                : layer.Forward(input, current);
        }
        return input;
    }

    /// <summary>Writes the same, as it is at use, and names what comes out.</summary>
    public string Write(OnnxGraph graph, string input) =>
        _layers.Aggregate(Embedding?.Write(graph, input) ?? input, (x, layer) => layer.Write(graph, x));

    /// <summary>The first weights: uniform within ±1/√fan-in (as PyTorch has them, LeCun 1998), each tensor from a generator of its own.</summary>
    public float[] FirstWeights(long seed)
    {
        if (Start is not null)
            return Start(seed);
        var values = new float[WeightCount];
        foreach (var (index, slot) in Weights.Index())
        {
            var span = values.AsSpan(slot.Offset, slot.Length);
            if (slot.FanIn == 0)
            {
                span.Fill(slot.Start);
                continue;
            }
            var random = new SeededRandom(SeededRandom.Mix((ulong)seed, 0x77656967687473, (ulong)index));
            var bound = 1 / Math.Sqrt(slot.FanIn);
            foreach (ref var value in span)
                value = (float)(bound * ((2 * random.Fraction()) - 1));
        }
        return values;
    }

    /// <summary>The first values of its buffers.</summary>
    public float[] FirstBuffers()
    {
        var values = new float[BufferCount];
        foreach (var slot in Buffers)
            values.AsSpan(slot.Offset, slot.Length).Fill(slot.Start);
        return values;
    }
}
