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
        (WeightCount, BufferCount) = (weights.Sum(w => w.Length), buffers.Sum(b => b.Length));
        ConvolutionCount = weights.Count(w => w.Shape.Count == 4);
    }

    /// <summary>What of it is somebody's own; null for nothing.</summary>
    public TrainingProgram? Program { get; init; }

    /// <summary>Replaces category numbers with their vectors, in front of the first layer; null for none.</summary>
    public Layer? Embedding { get; init; }

    /// <summary>Makes the first weights of a seed; null where they follow from <see cref="Weights"/>.</summary>
    public Func<long, float[]>? Start { get; init; }

    /// <summary>The values that its layers output for one sample; 0 if that is unknown.</summary>
    public long ActivationCount { get; init; }

    /// <summary>The inputs of its last layer, if that is linear and follows others; otherwise 0.</summary>
    public int FeatureCount { get; init; }

    /// <summary>Whether its gradients or its activations take so much memory that each copy counts.</summary>
    public bool IsLarge => Math.Max(WeightCount, ActivationCount) >= 1_000_000;

    /// <summary>What is learnt.</summary>
    public IReadOnlyList<TensorSlot> Weights { get; }

    /// <summary>What is kept without being learnt: the statistics of batches.</summary>
    public IReadOnlyList<TensorSlot> Buffers { get; }

    /// <summary>The layers for people, a line each.</summary>
    public IReadOnlyList<string> Description { get; }

    /// <summary>What of it is not learnt.</summary>
    public FrozenLayers Frozen { get; }

    /// <summary>How many weights it has.</summary>
    public int WeightCount { get; }

    /// <summary>How many of its layers are convolutions.</summary>
    public int ConvolutionCount { get; }

    /// <summary>How many values its buffers have.</summary>
    public int BufferCount { get; }

    /// <summary>The size of the weights and buffers that are not frozen.</summary>
    public long TrainableBytes => (long)sizeof(float) * (WeightCount - Frozen.Weights + BufferCount - Frozen.Buffers);

    /// <summary>What it makes of samples.</summary>
    public Tensor Forward(Tensor input, Pass pass) => Forward(input, pass, _layers.Count);

    /// <summary>The inputs of its last layer.</summary>
    public Tensor Features(Tensor input, Pass pass) => Forward(input, pass, _layers.Count - 1);

    private Tensor Forward(Tensor input, Pass pass, int layers)
    {
        var asTheyAre = pass with { Training = false };
        input = Embedding?.Forward(input, pass) ?? input;
        foreach (var (index, layer) in _layers.Take(layers).Index())
        {
            var current = index < Frozen.Layers ? asTheyAre : pass;
            var output = layer is PoolingLayer { IsMax2x2: true } && MaxPool2x2.Supports(input)
                ? current.Pool(input)
                : layer.Forward(input, current);
            input = index > 0 ? current.Replace(input, output) : output;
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
