using System.Text.Json;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>ONNX Runtime says of rows what the model itself says.</summary>
[Collection(TorchTests.Name)]
public sealed class OnnxTests : IDisposable
{
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly LocalTraining _training = new();

    public OnnxTests() => _training.WriteMoons();

    public void Dispose() => _training.Dispose();

    public static TheoryData<string> Networks => [.. NetworkBuilderTests.Networks, "\"lenet\"", "\"resnet-small\""];

    [Theory]
    [MemberData(nameof(Networks))]
    public void Write_ANetworkOfImages_GivesItsProbabilities(string layers)
    {
        var spec = LocalTraining.Read($$"""
            { "kind": "training", "name": "n",
              "data": { "dataset": "d", "image": { "column": "picture", "width": 14, "height": 12, "channels": 3,
              "mean": "imagenet", "std": [0.5, 1, 0.8] }, "label": { "column": "l", "names": ["a", "ü", "c"] } },
              "model": {{(layers[0] == '[' ? $$"""{ "layers": {{layers}} }""" : layers)}}, "loss": "cross-entropy" }
            """);
        var document = new ModelDocument("n", 1, spec.Data, [], spec.Model, spec.Loss, spec.Outputs(), Scaling.None);
        var network = document.BuildNetwork(new TrainingPrograms([]));
        var (random, samples) = (new SeededRandom(5), SampleReader.Empty(spec.Data));
        var raw = Enumerable.Range(0, 9 * spec.Data.Image!.Bytes).Select(_ => (byte)random.Below(256)).ToArray();
        for (var i = 0; i < 9; i++)
        {
            ImageCodec.AddTo(samples.Pixels, raw.AsSpan(i * spec.Data.Image.Bytes, spec.Data.Image.Bytes), spec.Data.Image);
            samples.Labels.Add(0);
        }
        // Statistics that are not those of a network that has seen nothing.
        var (weights, buffers) = (network.FirstWeights(3), Array.ConvertAll(network.FirstBuffers(), b => b + 0.25f));
        using var predictor = new Predictor(network, weights, buffers);
        var expected = Predictions.Of(spec.Loss, 3, new float[9], [.. predictor.Predict(new BatchMaker(spec.Data, Scaling.None), samples, s_ct).SelectMany(b => b.Outputs)], Scaling.None, 0);

        using var session = new InferenceSession(OnnxModel.Write(document, network, weights, buffers));
        using var outputs = session.Run([NamedOnnxValue.CreateFromTensor("picture", new DenseTensor<byte>(raw, [9, 12, 14, 3]))]);

        AssertSame(expected, outputs[1].AsTensor<float>());
        Assert.Equal(Enumerable.Range(0, 9).Select(i => spec.Data.Label.Classes[expected.ClassOf(i)]), outputs[0].AsTensor<string>());
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("cross-entropy", """{ "column": "1 - class", "classes": 2 }""")]
    [InlineData("bce", """{ "column": "site = 'site1'", "names": ["false", "true"] }""")]
    public async Task Publish_Classes_AreToldAsPredictTellsThem(string loss, string label)
    {
        await _training.PublishAsync($$"""
            { "kind": "training", "name": "told", "data": { "dataset": "moons", "features": ["x", "height", { "column": "class", "oneHot": 3 }, "class", "y * 2"], "label": {{label}}, "validation": 0.2 },
              "model": "logistic", "loss": "{{loss}}", "batchSize": 120, "epochs": 1 }
            """);
        var rows = Enumerable.Range(0, 20).Select(i => (X: (i / 10.0) - 1, Y: 1 - (i / 7.0), Class: i % 2, Height: i * 0.3)).ToList();
        var answer = await _training.Get<PredictionService>().PredictAsync(
            "told", null, JsonSerializer.SerializeToElement(new { rows = rows.Select(r => new { x = r.X, y = r.Y, @class = r.Class, height = r.Height }) }), s_ct);

        using var session = new InferenceSession(await _training.Store.ReadAllAsync("models", "told/1/model.onnx", s_ct));
        using var outputs = session.Run([Column("x", r => r.X), Column("height", r => r.Height), Column("class", r => r.Class), Column("y * 2", r => r.Y * 2)]);

        var probabilities = outputs.Single(o => o.Name == "probabilities").AsTensor<float>();
        foreach (var (index, prediction) in answer.Predictions.Index())
            Assert.All(prediction.Probabilities!.Values.Index(), p => Assert.Equal(p.Item, probabilities[index, p.Index], 1e-5));
        var labels = outputs.Single(o => o.Name == "label");
        Assert.Equal(answer.Predictions.Select(p => p.Label), loss == "bce" ? labels.AsTensor<string>() : labels.AsTensor<long>().Select(l => $"{l}"));
        var metadata = session.ModelMetadata.CustomMetadataMap;
        Assert.Equal(loss == "bce" ? """["false","true"]""" : """["0","1"]""", metadata["classes"]);
        Assert.Equal(("told", "1"), (metadata["model"], metadata["version"]));

        NamedOnnxValue Column(string name, Func<(double X, double Y, int Class, double Height), double> value) =>
            NamedOnnxValue.CreateFromTensor(name, new DenseTensor<double>(rows.Select(value).ToArray(), [rows.Count]));
    }

    [Fact]
    public async Task Publish_AQuantityOfLargeNumbers_IsEstimatedAsPredictDoes()
    {
        _training.Write("times", "select 1.7e9 + i * 60 as value, 1.7e9 + i * 120 as label from range(200) r(i)");
        await _training.PublishAsync("""
            { "kind": "training", "name": "times", "data": { "dataset": "times", "features": ["value"], "label": "label", "validation": 0.2 },
              "model": "logistic", "loss": "mse", "batchSize": 100, "epochs": 1 }
            """);
        var answer = await _training.Get<PredictionService>().PredictAsync("times", null, JsonElement.Parse("""{ "value": 1700006000 }"""), s_ct);

        using var session = new InferenceSession(await _training.Store.ReadAllAsync("models", "times/1/model.onnx", s_ct));
        using var outputs = session.Run([NamedOnnxValue.CreateFromTensor("value", new DenseTensor<double>(new[] { 1.700006e9 }, [1]))]);

        // The column has the name of the output, which therefore gets another.
        Assert.Equal("value_", Assert.Single(outputs).Name);
        Assert.Equal(answer.Predictions[0].Value!.Value, outputs[0].AsTensor<double>()[0], 0.01);
    }

    private static void AssertSame(Predictions expected, Tensor<float> probabilities)
    {
        for (var i = 0; i < expected.Count; i++)
            Assert.All(expected.Shares(i).Index(), share => Assert.Equal(share.Item, probabilities[i, share.Index], 1e-5));
    }
}
