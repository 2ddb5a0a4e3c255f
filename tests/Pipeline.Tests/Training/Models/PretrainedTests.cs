using System.Text.Json;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>A training may go on from a model: with all of its weights, or with all but the last layer's, and some may stay as they are.</summary>
[Collection(TorchTests.Name)]
public sealed class PretrainedTests : IDisposable
{
    private const string Sites = """{ "column": "site", "names": ["site0", "site1", "site2"] }""";
    private static readonly CancellationToken s_ct = CancellationToken.None;
    private static readonly Scaling s_scaling = new([0.5, -0.25], [2, 4], 0, 1);

    private readonly LocalTraining _training = new();

    public PretrainedTests() => _training.WriteMoons();

    public void Dispose() => _training.Dispose();

    [Fact]
    public async Task Start_TheSameClasses_HasAllWeightsAndTheScaling()
    {
        var (weights, buffers) = await WriteModelAsync();

        var job = await _training.StartAsync(Spec("""{ "from": "base" }"""));
        var state = await _training.StateAsync(job, LocalTraining.At(job, 0));

        Assert.Equal(weights, state.Weights);
        Assert.Equal(buffers, state.Buffers);
        Assert.Equivalent(s_scaling, job.Index.Scaling);
        Assert.Equal("base/3", job.Plan.Parent!.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData(""", "strategy": { "type": "local-sgd", "steps": 2 } """)]
    public async Task Train_OtherClassesAndFrozenLayers_LearnsTheRestWithTheSameBits(string more)
    {
        var (weights, buffers) = await WriteModelAsync();
        var spec = Spec("""{ "from": "base/3", "freeze": 3 }""", Sites, more);

        var first = await _training.StartAsync(spec);
        var start = await _training.StateAsync(first, LocalTraining.At(first, 0));
        var one = await _training.TrainAsync(spec.Replace("\"workers\": 2", "\"workers\": 1", StringComparison.Ordinal), 2, "one");
        var two = await _training.TrainAsync(spec, 2, "two");

        // Two inputs and a bias for each of eight units, then what scales them.
        const int Kept = (3 * 8) + 16;
        Assert.Equal(Kept + (9 * 3), start.Weights.Length);
        Assert.Equal(weights[..Kept], start.Weights[..Kept]);
        Assert.Equal(weights[..Kept], two.Weights[..Kept]);
        Assert.Equal(buffers, two.Buffers);
        Assert.DoesNotContain(start.Weights[Kept..].Zip(two.Weights[Kept..]), w => w.First == w.Second);
        if (more.Length == 0)
            Assert.Equal(one.Weights, two.Weights);
    }

    [Theory]
    [InlineData("""{ "from": "bas" }""", "/model/from", "Did you mean 'base'?")]
    [InlineData("""{ "from": "base/2" }""", "/model/from", "has no version 2. Available versions: 3.")]
    [InlineData("""{ "from": "base/3", "freeze": 4 }""", "/model/freeze", "at most 3 can be frozen")]
    [InlineData("""{ "from": "base/x" }""", "/model/from", "'base/x' is not a model")]
    [InlineData("""{ "from": "base", "preset": "mlp" }""", "/model/preset", "Remove one")]
    [InlineData("""{ "preset": "mlp", "freeze": 1 }""", "/model/freeze", "Set 'from'")]
    public async Task Plan_AModelThatDoesNotFit_IsRefused(string model, string pointer, string says)
    {
        await WriteModelAsync();

        var fault = Assert.Single((await Assert.ThrowsAsync<SpecException>(() => _training.PlanAsync(Spec(model)))).Faults);

        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(says, fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plan_OtherFeatures_SaysWhatTheModelHasLearntFrom()
    {
        await WriteModelAsync();

        var thrown = await Assert.ThrowsAsync<SpecException>(() => _training.PlanAsync(Spec("""{ "from": "base" }""").Replace("\"x\", \"y\"", "\"x\"", StringComparison.Ordinal)));

        Assert.Contains("also needs the feature 'y'", thrown.Faults[0].Detail, StringComparison.Ordinal);
    }

    // Never trained: its weights are all that counts here.
    private async Task<(float[] Weights, float[] Buffers)> WriteModelAsync()
    {
        var spec = LocalTraining.Read(Spec("""{ "layers": [{ "type": "linear", "units": 8 }, "batch-norm", "tanh", { "type": "linear", "units": 2 }] }"""));
        var document = new ModelDocument("base", 3, spec.Data, [], spec.Model, spec.Loss, spec.Outputs(), s_scaling);
        var network = document.BuildNetwork(new TrainingPrograms([]));
        var (weights, buffers) = (network.FirstWeights(99), Array.ConvertAll(network.FirstBuffers(), b => b + 0.3f));
        await WriteAsync("base/3/model.safetensors", ModelWeights.ToBytes(network, weights, buffers, document));
        await WriteAsync("base/3/model.json", JsonSerializer.SerializeToUtf8Bytes(document, ModelStore.Json));
        return (weights, buffers);
    }

    private Task<ObjectInfo> WriteAsync(string path, byte[] bytes) => _training.Store.WriteAsync("models", path, new MemoryStream(bytes), WriteCondition.None, s_ct);

    private static string Spec(string model, string label = """{ "column": "class", "classes": 2 }""", string more = "") => $$"""
        {
          "kind": "training", "name": "next", "data": { "dataset": "moons", "features": ["x", "y"], "label": {{label}}, "validation": 0.2 },
          "model": {{model}}, "loss": "cross-entropy", "batchSize": 32, "epochs": 4, "workers": 2{{more}}
        }
        """;
}
