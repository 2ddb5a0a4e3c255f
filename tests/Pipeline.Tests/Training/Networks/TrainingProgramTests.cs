using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Tests.Architecture;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>The example of the training guide: a network, a loss and an optimiser of somebody's own.</summary>
[Collection(TorchTests.Name)]
public sealed class TrainingProgramTests : IDisposable
{
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly LocalTraining _training = new(configure: services => services.AddSingleton<TrainingProgram, Towers>());

    public TrainingProgramTests() => _training.WriteMoons();

    public void Dispose() => _training.Dispose();

    [Fact]
    public void Example_IsThatOfTheReadme()
    {
        var source = Repository.Read("tests/Pipeline.Tests/Training/Towers.cs");

        Assert.Contains(source[source.IndexOf("public sealed class Towers", StringComparison.Ordinal)..],
            Repository.Read("functions/docs/guides/train-networks.md"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Train_AnyNumberOfWorkers_HasTheSameBits()
    {
        var one = await _training.TrainAsync(Spec(""", "workers": 1 """), 3, "one");
        var four = await _training.TrainAsync(Spec(""", "workers": 4 """), 3, "four");

        Assert.Equal(one.Weights, four.Weights);
        Assert.Equal(one.Buffers, four.Buffers);
        Assert.NotEqual(new float[16], one.Buffers[..16]);
        Assert.Single(one.Slots);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Publish_ATrainedProgram_AnswersWhereItIsRegistered()
    {
        var (job, published) = await _training.PublishAsync(Spec(""", "strategy": "federated", "workers": 2 """));
        var row = JsonElement.Parse("""{ "x": -0.5, "y": 1.0 }""");

        Assert.NotNull(Assert.Single((await _training.Get<PredictionService>().PredictAsync("moons", null, row, s_ct)).Predictions).Label);
        Assert.DoesNotContain(published.Artifacts, a => a.EndsWith(".onnx", StringComparison.Ordinal));
        var next = await _training.StartAsync(Spec("", """{ "from": "moons/1" }""").Replace("""{ "column": "class", "classes": 2 }""", """{ "column": "site", "names": ["site0", "site1", "site2"] }""", StringComparison.Ordinal), "next");
        // All but what comes out.
        var (before, after) = (await _training.StateAsync(job, LocalTraining.At(job, 1)), await _training.StateAsync(next, LocalTraining.At(next, 0)));
        Assert.Equal(before.Weights[..(5 * 16)], after.Weights[..(5 * 16)]);
        Assert.Equal(before.Buffers, after.Buffers);
        using var other = new LocalTraining(_training);
        var thrown = await Assert.ThrowsAsync<TrainingException>(() => other.Get<PredictionService>().PredictAsync("moons", null, row, s_ct));
        Assert.Equal("The training program 'towers' is not registered on this host.", thrown.Message);
        Assert.Equal(thrown.Message, (await other.Activities.TrainRound(LocalTraining.At(job, 0), s_ct)).Error!.Message);
        Assert.Contains("no ONNX export", (await Assert.ThrowsAsync<NotFoundException>(() => other.Get<ModelStore>().OpenFileAsync("moons", 1, "model.onnx", s_ct))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("""{ "program": "tower" }""", "/model/program", "Did you mean 'towers'?")]
    [InlineData("""{ "program": "towers", "parameters": { "width": 0 } }""", "/model/parameters/width", "between 1 and")]
    [InlineData("""{ "program": "towers", "parameters": { "widht": 3 } }""", "/model/parameters/widht", "Did you mean 'width'?")]
    [InlineData("""{ "program": "towers", "preset": "mlp" }""", "/model/program", "Remove 'layers'")]
    [InlineData("""{ "preset": "mlp", "parameters": { "width": 3 } }""", "/model/parameters", "Set 'program'")]
    public async Task Plan_WhatDoesNotFit_IsNamed(string model, string pointer, string says)
    {
        var fault = Assert.Single((await Assert.ThrowsAsync<SpecException>(() => _training.PlanAsync(Spec("", model)))).Faults);

        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(says, fault.Detail, StringComparison.Ordinal);
    }

    private static string Spec(string more, string model = """{ "program": "towers" }""") => $$"""
        {
          "kind": "training", "name": "moons", "data": { "dataset": "moons", "features": ["x", "y"], "label": { "column": "class", "classes": 2 }, "validation": 0.2 },
          "model": {{model}}, "loss": "cross-entropy", "batchSize": 64, "epochs": 1{{more}}
        }
        """;
}
