using static TorchSharp.torch;

namespace Pipeline.Training;

/// <summary>One run of a network over some samples: the weights that it uses, and what it leaves besides its output.</summary>
/// <param name="Weights">The tensors of the network's weights, in their order.</param>
/// <param name="Buffers">The tensors of what the network keeps without learning it, in their order.</param>
/// <param name="Training">Whether it learns: dropout drops, and batches are normalised by their own statistics.</param>
/// <param name="Seed">What dropout follows from.</param>
internal sealed record Pass(IList<Tensor> Weights, IReadOnlyList<Tensor> Buffers, bool Training, ulong Seed = 0)
{
    private readonly Stack<(Tensor Input, Tensor Output, Tensor Corners)> _pooled = [];
    private ulong _drawn;

    /// <summary>The tensors that gradients are asked for, where these are not <see cref="Weights"/> themselves.</summary>
    public IList<Tensor>? Learnt { get; set; }

    /// <summary>What batches' own statistics were, by the number of the buffer that follows them.</summary>
    public Dictionary<int, Tensor> Statistics { get; } = [];

    /// <summary>A generator of its own for each layer that asks.</summary>
    public Generator NextGenerator() => new(SeededRandom.Mix(Seed, ++_drawn));

    /// <summary>Pools with <see cref="MaxPool2x2"/>. This cuts autograd's graph, so no connection may bypass the layer.</summary>
    public Tensor Pool(Tensor input)
    {
        var (output, corners) = MaxPool2x2.Forward(input);
        if (Training && input.requires_grad)
            _pooled.Push((input, output.requires_grad_(true), corners));
        return output;
    }

    /// <summary>Returns a layer's output, and lets go of its input. That is then freed once autograd is done with it.</summary>
    public Tensor Replace(Tensor input, Tensor output)
    {
        if (!ReferenceEquals(input, output) && _pooled.Count == 0)
            input.Dispose();
        return output;
    }

    /// <summary>The gradients of a loss, propagated back through the parts of the graph between the cuts of <see cref="Pool"/>.</summary>
    public IList<Tensor> Gradients(Tensor loss, IList<Tensor> weights)
    {
        var gradients = new Tensor[weights.Count];
        (Tensor Output, IList<Tensor>? Gradient) part = (loss, null);
        while (true)
        {
            var isCut = _pooled.TryPop(out var cut);
            var found = autograd.grad([part.Output], isCut ? [.. weights, cut.Output] : weights, part.Gradient, allow_unused: true);
            for (var i = 0; i < gradients.Length; i++)
            {
                if (gradients[i] is null or { IsInvalid: true })
                    gradients[i] = found[i];
            }
            if (!isCut)
                return gradients;
            part = (cut.Input, [MaxPool2x2.Backward(found[^1], cut.Corners)]);
        }
    }
}
