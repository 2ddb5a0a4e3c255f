using Pipeline.Training;
using static TorchSharp.torch;

namespace Pipeline.Tests.Training;

/// <summary>Passes on another device than the processor. PyTorch's <c>meta</c> stands for a GPU: it has shapes and no values, and every machine has it.</summary>
[Collection(TorchTests.Name)]
public sealed class DeviceTests
{
    private const string Layers = """{ "layers": [{ "type": "linear", "units": 8 }, "batch-norm", "relu", { "type": "dropout", "rate": 0.2 }, "linear"] }""";

    // The meta device has no batch norm.
    private const string WithoutNorm = """{ "layers": [{ "type": "linear", "units": 8 }, "tanh", { "type": "dropout", "rate": 0.2 }, "linear"] }""";

    private static readonly float[] s_inputs = [1, 2, 3, 4, -1, 0];
    private static readonly float[] s_targets = [0, 1, 1];

    [Theory]
    [InlineData(WithoutNorm)]
    [InlineData("""{ "program": "plain" }""")]
    public void Learn_OnAnotherDevice_LeavesNothingOnTheProcessor(string model)
    {
        var (spec, network) = Build(model);
        using var replica = new Replica(spec, network, TrainState.First(spec, network)) { Device = META };
        using var scope = NewDisposeScope();

        var (sum, gradients, _) = replica.Learn(s_inputs, s_targets, [3, 2], seed: 3);

        Assert.Equal(network.Weights.Select(w => w.Shape), gradients.Select(g => (IReadOnlyList<long>)g.shape));
        Assert.All(gradients.Append(sum), tensor => Assert.Equal(META.type, tensor.device_type));
    }

    [Theory]
    [InlineData(Layers)]
    [InlineData("""{ "program": "towers" }""")]
    public void Steps_WithWeightsHandedToADevice_AreThoseWithout(string model)
    {
        var (spec, network) = Build(model);

        Assert.Equal(Trained(null), Trained(CPU));

        float[] Trained(Device? device)
        {
            using var replica = new Replica(spec, network, TrainState.First(spec, network)) { Device = device };
            for (var step = 1; step <= 3; step++) replica.Step(replica.Gradient(s_inputs, s_targets, [3, 2], 0, seed: 3), step, 0.1);
            return [.. replica.State().Weights, .. replica.State().Buffers];
        }
    }

    private static (TrainingSpec Spec, Network Network) Build(string model)
    {
        var spec = LocalTraining.Read($$"""
            { "kind": "training", "name": "n", "data": { "dataset": "d", "features": ["x", "y"], "label": { "column": "c", "classes": 2 } },
              "model": {{model}}, "loss": "cross-entropy", "classWeights": [1, 2] }
            """);
        TorchLibrary.EnsureLoaded();
        return (spec, new TrainingPrograms([new Towers(), new Plain()]).Build(spec.Model, [2], spec.Outputs()));
    }

    private sealed class Plain : TrainingProgram
    {
        public override string Name => "plain";

        public override nn.Module<Tensor, Tensor> Build(SpecReader parameters, IReadOnlyList<int> input, int outputs) => nn.Linear(input[0], outputs);
    }
}
