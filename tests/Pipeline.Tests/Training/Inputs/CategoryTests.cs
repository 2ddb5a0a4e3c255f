using System.Text.Json;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Texts are features too: the data says which there are. Classes may count more or less than others.</summary>
[Collection(TorchTests.Name)]
public sealed class CategoryTests : IDisposable
{
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly LocalTraining _training = new();

    public CategoryTests() => _training.Write("trips", """
        select case when i % 10 < 6 then 'Zürich' when i % 10 < 9 then 'Bern' else 'stop ' || i end as place, i % 2 as line, case when i % 50 = 7 then null else 'x' end as gap,
          (i % 10 < 6)::integer as class from range(200) r(i)
        """);

    public void Dispose() => _training.Dispose();

    [Fact]
    public async Task Train_AColumnOfTexts_LearnsItsVocabulary_WhichPredictAndOnnxKnow()
    {
        await _training.PublishAsync(Spec("""["line", { "column": "place", "categories": 2 }, "gap"]"""));
        var model = _training.Get<ModelStore>();

        var features = (await model.OpenAsync("trips", null, s_ct)).Data.Features;
        Assert.Equal(["Bern", "Zürich"], features[1].Categories);
        Assert.Equal(["x"], features[2].Categories);
        Assert.Null(features[0].Categories);

        string?[] places = ["Zürich", "Bern", "Atlantis", "stop 9", null];
        var rows = JsonSerializer.SerializeToElement(new { rows = places.Select(place => new { line = 1, place, gap = place }) });
        var shares = (await _training.Get<PredictionService>().PredictAsync("trips", null, rows, s_ct)).Predictions.Select(p => p.Probabilities!["1"]).ToList();

        Assert.True(shares[0] > shares[1], "What the model has learnt tells the places apart.");
        Assert.Single(shares[2..].Distinct());
        using var session = new InferenceSession(await _training.Store.ReadAllAsync("models", "trips/1/model.onnx", s_ct));
        var texts = new DenseTensor<string>(places.Select(p => p ?? "").ToArray(), [5]);
        using var outputs = session.Run([
            NamedOnnxValue.CreateFromTensor("line", new DenseTensor<double>(new[] { 1.0, 1, 1, 1, 1 }, [5])),
            NamedOnnxValue.CreateFromTensor("place", texts), NamedOnnxValue.CreateFromTensor("gap", texts)]);
        var probabilities = outputs.Single(o => o.Name == "probabilities").AsTensor<float>();
        Assert.All(shares.Index(), share => Assert.Equal(share.Item, probabilities[share.Index, 1], 1e-5));
    }

    [Theory]
    [InlineData("\"balanced\"", 1.0)]
    [InlineData("[1, 3]", 3.0)]
    public async Task Start_ClassWeights_KeepTheWeightOfASample(string weights, double ratio)
    {
        var job = await _training.StartAsync(Spec("""["line"]""", $""", "classWeights": {weights} """));

        var counts = new double[2];
        for (var shard = 0; shard < job.SliceCount; shard++)
        {
            foreach (var label in (await _training.SamplesAsync(job, shard)).Labels)
                counts[(int)label]++;
        }
        var given = job.Spec.ClassWeights!;
        Assert.Equal(counts.Sum(), (counts[0] * given[0]) + (counts[1] * given[1]), 1e-6);
        Assert.Equal(weights[0] == '[' ? ratio : counts[0] / counts[1], given[1] / given[0], 1e-9);
        // One sample of each class, of which a network that knows nothing is equally unsure.
        foreach (var (loss, outputs) in new[] { ("cross-entropy", new float[4]), ("bce", new float[2]) })
            Assert.Equal(Math.Log(2) * given.Sum(), Losses.Sum(job.Spec with { Loss = loss }, outputs, [0, 1]), 1e-5);
    }

    [Theory]
    [InlineData("""["line"]""", """, "classWeights": [1, 2, 3] """, "/classWeights", "3 weights for 2 classes")]
    [InlineData("""["line"]""", """, "classWeights": "balance" """, "/classWeights", "Must be 'balanced'")]
    [InlineData("""["line"]""", """, "classWeights": [1, -1] """, "/classWeights", "Must be between 0 and 1000000; got -1")]
    [InlineData("""[{ "column": "place", "categories": 5, "oneHot": 5 }]""", "", "/data/features/0/oneHot", "Remove one")]
    public void Read_WhatDoesNotFit_IsNamed(string features, string more, string pointer, string says)
    {
        var fault = Assert.Single(Assert.Throws<SpecException>(() => LocalTraining.Read(Spec(features, more))).Faults);

        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(says, fault.Detail, StringComparison.Ordinal);
    }

    private static string Spec(string features, string more = "") => $$"""
        {
          "kind": "training", "name": "trips", "data": { "dataset": "trips", "features": {{features}}, "label": { "column": "class", "classes": 2 }, "validation": 0.2 },
          "model": "logistic", "loss": "cross-entropy", "batchSize": 20, "epochs": 1, "optimizer": { "type": "adam", "learningRate": 0.05 }{{more}}
        }
        """;
}
