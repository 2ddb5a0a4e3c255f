using Pipeline.Training;
using static TorchSharp.torch;

namespace Pipeline.Tests.Training;

[Collection(TorchTests.Name)]
public sealed class MaxPool2x2Tests
{
    private const string Conv = """{ "type": "conv2d", "filters": 16, "padding": 1 }""";

    [Fact]
    public void Kernels_WithTiesAndNegativeZeros_HaveTheBitsOfPyTorch()
    {
        TorchLibrary.EnsureLoaded();
        using var scope = NewDisposeScope();
        using var generator = new Generator(5);
        var input = randn([3, 6, 4, 32], generator: generator).round().permute(0, 3, 1, 2).requires_grad_(true);
        var outputGradient = randn([3, 32, 3, 2], generator: generator).round();
        var expected = nn.functional.max_pool2d(input, [2, 2], [2, 2]);

        var (output, corners) = MaxPool2x2.Forward(input);

        Assert.True(MaxPool2x2.Supports(input));
        Assert.Equal(Bits(expected), Bits(output));
        Assert.Equal(Bits(autograd.grad([expected], [input], [outputGradient])[0]), Bits(MaxPool2x2.Backward(outputGradient, corners)));

        static byte[] Bits(Tensor tensor) => tensor.detach().contiguous().bytes.ToArray();
    }

    [Theory]
    [InlineData($"""{Conv}, "relu", "max-pool", {Conv}, "max-pool" """, 0)]
    [InlineData($"""{Conv}, "max-pool", "max-pool", "batch-norm" """, 0)]
    [InlineData($$"""{{Conv}}, "max-pool", { "type": "residual", "layers": [{{Conv}}, "relu"] }, "max-pool" """, 0)]
    [InlineData($"""{Conv}, "max-pool", {Conv}, "max-pool" """, 1)]
    [InlineData($"""{Conv}, "max-pool", {Conv}, "max-pool" """, 2)]
    public void Gradients_AcrossCuts_AreThoseOfAutogradAlone(string layers, int frozen)
    {
        var spec = LocalTraining.Read($$"""
            { "kind": "training", "name": "n", "loss": "cross-entropy", "model": { "layers": [{{layers}}, "flatten", "linear"] },
              "data": { "dataset": "d", "image": { "column": "c", "width": 8, "height": 8 }, "label": { "column": "l", "classes": 3 } } }
            """);
        var network = NetworkBuilder.Build(spec.Model with { Freeze = frozen }, [1, 8, 8], 3);
        TorchLibrary.EnsureLoaded();
        using var scope = NewDisposeScope();
        using var generator = new Generator(5);
        var images = randn([4, 8, 8, 1], generator: generator).permute(0, 3, 1, 2);
        Tensor[] weights = [.. network.Weights.Select(slot => randn([.. slot.Shape], generator: generator) / 8)];

        // The kernels take only single precision.
        var (actual, expected) = (Gradients(ScalarType.Float32), Gradients(ScalarType.Float64));

        Assert.True(expected.abs().min().item<double>() < expected.abs().max().item<double>());
        Assert.True(actual.allclose(expected, rtol: 1e-3, atol: 1e-3), "The gradients differ.");

        Tensor Gradients(ScalarType type)
        {
            Tensor[] leaves = [.. weights.Select(w => w.to(type).detach().requires_grad_(true))];
            var pass = new Pass(leaves, [.. network.Buffers.Select(slot => ones([.. slot.Shape], type))], Training: true);
            var loss = network.Forward(images.to(type), pass).square().sum();
            return cat([.. pass.Gradients(loss, leaves[network.Frozen.Tensors..]).Select(g => g.flatten().to(ScalarType.Float64))]);
        }
    }
}
