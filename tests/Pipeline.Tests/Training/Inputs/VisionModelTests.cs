using Pipeline.Jobs;
using Pipeline.Training;
using TorchSharp;

namespace Pipeline.Tests.Training;

/// <summary>torchvision's networks as presets. The long run compares them with PyTorch.</summary>
[Collection(TorchTests.Name)]
[Trait("Tier", "Full")]
public sealed class VisionModelTests : IDisposable
{
    private readonly LocalTraining _training = new();

    public VisionModelTests() => _training.Write("d", "select encode(repeat(chr(i::int + 1), 3072)) image, i % 2 as l from range(20) r(i)");

    public void Dispose() => _training.Dispose();

    [Theory]
    [InlineData("resnet18", 11_689_512, 512, "layer4.0.downsample.1.weight")]
    [InlineData("mobilenet_v2", 3_504_872, 1_280, "features.17.conv.1.0.weight")]
    [LongData("resnet34", 21_797_672, 512, "layer3.5.bn2.bias")]
    [LongData("resnet50", 25_557_032, 2_048, "layer1.0.conv3.weight")]
    public void Network_HasTheWeightsAndNamesOfTorchvision(string name, int weights, int features, string tensor)
    {
        var network = NetworkBuilder.Build(new ModelSpec(TorchVisionLayers.Of(name)), [3, 224, 224], 1_000);

        Assert.Equal((weights, features), (network.WeightCount, network.FeatureCount));
        Assert.Contains(network.Weights, slot => slot.Name == tensor);
    }

    [Theory]
    [InlineData("resnet18")]
    [InlineData("mobilenet_v2")]
    public async Task Gradient_WithWeightsHandedToADevice_IsTheSame(string name)
    {
        var plan = await _training.PlanAsync(Spec(name));
        var network = plan.BuildNetwork(new TrainingPrograms([]))!;
        var state = TrainState.First(plan.Spec, network);

        Assert.True(GradientOn(null).AsSpan().SequenceEqual(GradientOn(torch.CPU)));

        float[] GradientOn(torch.Device? device)
        {
            using var replica = new Replica(plan.Spec, network, state) { Device = device };
            return replica.Gradient(state.Weights.AsSpan(0, 2 * 3072), [0, 1], [2, 3, 32, 32], 0, seed: 1).Values;
        }
    }

    [Theory]
    [InlineData("resnet18")]
    [InlineData("mobilenet_v2")]
    public async Task Gradient_IsThatOfTheModuleItself(string name)
    {
        var spec = (await _training.PlanAsync(Spec(name))).Spec;
        var network = NetworkBuilder.Build(new ModelSpec([.. spec.Model.Layers.Where(layer => layer.Type != "dropout")]), [3, 64, 64], 2);
        var state = TrainState.First(spec, network);
        using var replica = new Replica(spec, network, state);
        using var scope = torch.NewDisposeScope();
        using torch.nn.Module<torch.Tensor, torch.Tensor> module =
            name == "resnet18" ? torchvision.models.resnet18(2) : torchvision.models.mobilenet_v2(2, dropout: 0);
        var parameters = module.named_parameters().ToDictionary();
        foreach (var slot in network.Weights)
            parameters[slot.Name].detach().view(-1).copy_(torch.tensor(state.Weights[slot.Offset..(slot.Offset + slot.Length)]));
        var random = new Random(1);
        var inputs = Enumerable.Range(0, 4 * 3 * 64 * 64).Select(_ => random.NextSingle()).ToArray();

        var ours = replica.Gradient(inputs, [0, 1, 1, 0], [4, 3, 64, 64], 0, seed: 1).Values;

        var outputs = module.call(torch.tensor(inputs).view(4, 3, 64, 64));
        torch.nn.functional.cross_entropy(outputs, torch.tensor([0L, 1, 1, 0]), reduction: torch.nn.Reduction.Sum).backward();
        // Rounding moves a few values across the kink of a ReLU.
        Assert.All(network.Weights.Where(slot => slot.Shape.Count > 1), slot =>
        {
            var theirs = parameters[slot.Name].grad!.flatten();
            var difference = theirs - torch.tensor(ours[slot.Offset..(slot.Offset + slot.Length)]);
            Assert.InRange((difference.norm() / theirs.norm()).item<float>(), 0, 0.05);
        });
    }

    // The meta device has no batch norm, ReLU or convolution, but a kernel of one pixel is a matrix product.
    [Theory]
    [InlineData("resnet18")]
    [InlineData("mobilenet_v2")]
    public async Task Learn_OnTheMetaDevice_LeavesNothingOnTheProcessor(string name)
    {
        var spec = (await _training.PlanAsync(Spec(name))).Spec;
        var network = NetworkBuilder.Build(new ModelSpec(ForMeta(spec.Model.Layers)!), [3, 32, 32], 2);
        using var replica = new Replica(spec, network, TrainState.First(spec, network)) { Device = torch.META };
        using var scope = torch.NewDisposeScope();

        var (sum, gradients, _) = replica.Learn(new float[3072], [1], [1, 3, 32, 32], seed: 1);

        Assert.All(gradients.Append(sum), tensor => Assert.Equal(DeviceType.META, tensor.device_type));

        static List<LayerSpec>? ForMeta(IReadOnlyList<LayerSpec>? layers) => layers
            ?.Where(layer => layer.Type is not ("batch-norm" or "relu" or "relu6"))
            .Select(layer => layer.Type == "conv2d" ? layer with { Kernel = 1, Padding = 0, Groups = null } : layer)
            .Select(layer => layer with { Layers = ForMeta(layer.Layers)!, Shortcut = ForMeta(layer.Shortcut) }).ToList();
    }

    [Theory]
    [InlineData("", null)]
    [InlineData(""", "batchSize": 128, "workers": 1, "options": { "slices": 1 }""", "options.slices (--slices) to 4")]
    [InlineData(""", "workers": 4""", "4 workers would share one")]
    public async Task Plan_OnAnInstanceOfAzure_FitsOrNamesTheRemedy(string fields, string? remedy)
    {
        var plan = await _training.PlanAsync(Spec("resnet18", fields, side: 224));
        var memory = HostMemory.LeftBy(HostMemory.OnAzure, available: 1_536L << 20, highLoad: 1_843L << 20);
        var pool = new InstancePool(1, 4, 1, new InstanceMemory(memory).Capacity);

        var refusal = Record.Exception(() => NetworkMemory.Check(plan, plan.BuildNetwork(new TrainingPrograms([]))!, pool));

        if (remedy is null) Assert.Null(refusal);
        else Assert.Contains(remedy, Assert.IsType<SpecException>(refusal).Faults[0].Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0.004, 420_000, 0.025, 1)]
    [InlineData(0.8, 45_000_000, 0.025, 4)]
    [InlineData(0.02, 45_000_000, 0.0003, 1)]
    public void Workers_AreAddedOnlyIfTheySaveTime(double sliceSeconds, long bytes, double latency, int expected) => Assert.Equal(
        expected, WorkerPlanner.Fastest(new(sliceSeconds, 0, 8, bytes), new(latency, 8e-9), rounds: 500, overheadSeconds: 10, max: 5));

    private static string Spec(string model, string fields = "", int side = 32) => $$"""
        { "kind": "training", "name": "n", "model": "{{model}}" {{fields}},
          "data": { "dataset": "d", "label": "l", "image": { "column": "image", "width": {{side}}, "height": {{side}}, "channels": 3 } } }
        """;
}
