using static TorchSharp.torch;
using static TorchSharp.torch.nn.functional;

namespace Pipeline.Training;

/// <summary>Full connection of all inputs with all outputs.</summary>
internal sealed class LinearLayer(string name, int weight, int? bias) : Layer(name)
{
    public override Tensor Forward(Tensor input, Pass pass) => linear(input, pass.Weights[weight], bias is { } b ? pass.Weights[b] : null);

    public override string Write(OnnxGraph graph, string input) => graph.Add("Gemm", [input, graph.Weight(weight), .. graph.Weights(bias)], ("transB", 1));
}

/// <summary>Convolution over height and width.</summary>
/// <remarks>Two sorts go around oneDNN 3.7, which computes them wrongly where images have their channels last. A window of one pixel is a
/// product of matrices: there outputs were wrong, and learning with a step wrote beyond the scratch memory. And where images have one channel
/// behind the first layer, gradients were wrong: they get a second one, of zeros.</remarks>
internal sealed class ConvolutionLayer(string name, int weight, int? bias, LayerSpec spec) : Layer(name)
{
    public override Tensor Forward(Tensor input, Pass pass)
    {
        var (weights, biases) = (pass.Weights[weight], bias is { } b ? pass.Weights[b] : null);
        if (spec.Kernel == 1)
            return linear(Picked(input).permute(0, 2, 3, 1), weights.flatten(1), biases).permute(0, 3, 1, 2);
        if (input.shape[1] == 1 && input.requires_grad)
            (input, weights) = (WithZeros(input, 1), WithZeros(weights, 1));
        if (spec.Filters == 1)
            (weights, biases) = (WithZeros(weights, 0), biases is null ? null : WithZeros(biases, 0));
        // PyTorch would reorder the weights for the forward pass, and again for the backward one.
        if (pass.Training && spec.Name is not null)
            weights = weights.permute(0, 2, 3, 1).contiguous().permute(0, 3, 1, 2);
        var output = conv2d(
            input, weights, biases, strides: [spec.Stride, spec.Stride], padding: [spec.Padding, spec.Padding], groups: spec.Groups ?? 1);
        return spec.Filters == 1 ? output.narrow(1, 0, 1) : output;
    }

    public override string Write(OnnxGraph graph, string input) => graph.Add(
        "Conv", [input, graph.Weight(weight), .. graph.Weights(bias)], ("group", spec.Groups ?? 1),
        ("kernel_shape", new[] { spec.Kernel, spec.Kernel }), ("strides", new[] { spec.Stride, spec.Stride }), ("pads", new[] { spec.Padding, spec.Padding, spec.Padding, spec.Padding }));

    private static Tensor WithZeros(Tensor tensor, long dimension) => cat([tensor, zeros_like(tensor)], dimension);

    // The pixels that a window of one comes to.
    private Tensor Picked(Tensor input)
    {
        if (spec.Padding > 0)
            input = pad(input, [spec.Padding, spec.Padding, spec.Padding, spec.Padding]);
        return spec.Stride == 1 ? input : input.slice(2, 0, input.shape[2], spec.Stride).slice(3, 0, input.shape[3], spec.Stride);
    }
}

/// <summary>The greatest or the mean value of each window.</summary>
internal sealed class PoolingLayer(string name, LayerSpec spec) : Layer(name)
{
    public bool IsMax2x2 => spec is { Type: "max-pool", Kernel: 2, Stride: 2, Padding: 0 };

    public override Tensor Forward(Tensor input, Pass pass) => spec.Type == "max-pool"
        ? max_pool2d(input, [spec.Kernel, spec.Kernel], [spec.Stride, spec.Stride], [spec.Padding, spec.Padding])
        : avg_pool2d(input, [spec.Kernel, spec.Kernel], [spec.Stride, spec.Stride], [spec.Padding, spec.Padding]);

    public override string Write(OnnxGraph graph, string input)
    {
        (string, object)[] window =
        [
            ("kernel_shape", new[] { spec.Kernel, spec.Kernel }), ("strides", new[] { spec.Stride, spec.Stride }),
            ("pads", new[] { spec.Padding, spec.Padding, spec.Padding, spec.Padding }),
        ];
        return spec.Type == "max-pool"
            ? graph.Add("MaxPool", [input], window)
            : graph.Add("AveragePool", [input], [.. window, ("count_include_pad", 1)]);
    }
}

/// <summary>A layer without weights that looks at each sample by itself.</summary>
internal sealed class FunctionLayer(string name, Func<Tensor, Tensor> function, Func<OnnxGraph, string, string> write) : Layer(name)
{
    public override Tensor Forward(Tensor input, Pass pass) => function(input);

    public override string Write(OnnxGraph graph, string input) => write(graph, input);
}

/// <summary>Normalises each channel over the samples of a slice; at use, by what training has seen on the whole.</summary>
internal sealed class BatchNormLayer(string name, int scale, int shift, int mean, int variance) : Layer(name)
{
    /// <summary>How much of the newest statistics goes into those that are kept.</summary>
    public const double Momentum = 0.1;

    private const double Epsilon = 1e-5;

    public override Tensor Forward(Tensor input, Pass pass)
    {
        if (!pass.Training)
            return AsSeenBefore(input, pass);
        if (input.numel() == input.shape[1])
            return OfOneValue(input, pass);
        // With a momentum of one, what comes back is the statistics of these very samples.
        var newMean = zeros_like(pass.Buffers[mean]);
        var newVariance = ones_like(pass.Buffers[variance]);
        var output = batch_norm(input, newMean, newVariance, pass.Weights[scale], pass.Weights[shift], training: true, momentum: 1, eps: Epsilon);
        pass.Statistics[mean] = newMean;
        pass.Statistics[variance] = newVariance;
        return output;
    }

    public override string Write(OnnxGraph graph, string input) => graph.Add(
        "BatchNormalization", [input, graph.Weight(scale), graph.Weight(shift), graph.Buffer(mean), graph.Buffer(variance)], ("epsilon", (float)Epsilon));

    private Tensor AsSeenBefore(Tensor input, Pass pass) =>
        batch_norm(input, pass.Buffers[mean], pass.Buffers[variance], pass.Weights[scale], pass.Weights[shift], training: false, eps: Epsilon);

    // One value a channel has no variance of its own, as where an epoch's last batch leaves a slice a single sample. It is normalised by what
    // came before, and its distance from the mean so far counts as the variance: so a training whose slices all have one sample learns both.
    private Tensor OfOneValue(Tensor input, Pass pass)
    {
        var values = input.detach().flatten();
        pass.Statistics[mean] = values;
        pass.Statistics[variance] = (values - pass.Buffers[mean]).square();
        return AsSeenBefore(input, pass);
    }
}

/// <summary>Normalises each sample over all its values.</summary>
internal sealed class LayerNormLayer(string name, int scale, int shift, long[] shape) : Layer(name)
{
    public override Tensor Forward(Tensor input, Pass pass) => layer_norm(input, shape, pass.Weights[scale], pass.Weights[shift]);

    public override string Write(OnnxGraph graph, string input) => graph.Add("LayerNormalization", [input, graph.Weight(scale), graph.Weight(shift)], ("axis", 1), ("epsilon", 1e-5f));
}

/// <summary>Drops a share of the values in training, and enlarges the others by as much.</summary>
internal sealed class DropoutLayer(string name, double rate) : Layer(name)
{
    public override Tensor Forward(Tensor input, Pass pass)
    {
        if (!pass.Training || rate == 0)
            return input;
        using var generator = pass.NextGenerator();
        using var numbers = new Scalars();
        return input * rand(input.shape, generator: generator).ge(numbers.Of(rate)).to(ScalarType.Float32, input.device) * numbers.Of(1 / (1 - rate));
    }

    public override string Write(OnnxGraph graph, string input) => input;
}

/// <summary>Adds what its layers make of the input to the input itself, which is projected where shapes differ.</summary>
internal sealed class ResidualLayer(string name, IReadOnlyList<Layer> layers, IReadOnlyList<Layer> shortcut) : Layer(name)
{
    public override Tensor Forward(Tensor input, Pass pass)
    {
        using var scope = NewDisposeScope();
        var sum = Run(layers).add(Run(shortcut), Scalars.One);
        // What autograd still needs stays alive without its handle.
        scope.MoveToOuter(pass.Statistics.Values.Where(scope.Contains).Append<IDisposable>(sum).ToArray());
        return sum;

        Tensor Run(IReadOnlyList<Layer> branch) => branch.Aggregate(input, (x, layer) => layer.Forward(x, pass));
    }

    public override string Write(OnnxGraph graph, string input) =>
        graph.Add("Add", [.. new[] { layers, shortcut }.Select(branch => branch.Aggregate(input, (x, layer) => layer.Write(graph, x)))]);
}
