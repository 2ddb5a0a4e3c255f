using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Onnx;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Training;

/// <summary>Models and weights from scikit-learn and PyTorch predict what they do there. <c>Imported/make.py</c> made the files.</summary>
public sealed class ModelImportTests(OneApp one) : IClassFixture<OneApp>
{
    private readonly RunningApp _app = one.App;

    [Theory]
    [InlineData("pipeline", null, null)]
    [InlineData("forest", "a,b,c", null)]
    [InlineData("mlp", "a,b,c", null)]
    [InlineData("svm", "a,b,c", null)]
    [InlineData("net", "a,b,c", null)]
    [InlineData("binary", "a,b,c", "0,1")]
    [InlineData("convolution", null, null)]
    public async Task Predict_ImportedModel_EqualsItsOwnLibrary(string name, string? features, string? classes)
    {
        await ImportAsync(name, Read($"{name}.onnx"), features, classes);

        AssertEqual(name, await PredictAsync(name));
    }

    [Theory]
    [InlineData(new long[] { 1, 3, 4, 1 }, 9)]
    [InlineData(new long[] { 1, 4, 1, 3 }, 5)]
    public async Task Predict_AnImageInEitherLayout_GetsItsNormalizedChannels(long[] shape, int blueOfSecondPixel)
    {
        // The model's scores are its input.
        var onnx = ModelProto.Parser.ParseJson($$"""
            { "irVersion": 8, "opsetImport": [{ "version": 13 }], "graph": { "name": "same", "input": [{{Tensor("x", shape)}}],
              "output": [{{Tensor("y", [1, 12])}}], "node": [{ "opType": "Flatten", "input": ["x"], "output": ["y"] }] } }
            """).ToByteArray();
        var model = $"same-{blueOfSecondPixel}";
        var options = new { mean = "imagenet", std = "imagenet" };
        using var imported = await _app.Http.PostAsJsonAsync($"api/models/{model}/import", new { onnx, image = options });
        byte[] image = [0, 0, 0, 255, 255, 255, 0, 0, 0, 0, 0, 0];

        using var response = await _app.Http.PostAsJsonAsync($"api/models/{model}/predict", new { rows = new[] { new { image } } });

        var prediction = (await response.Content.ReadFromJsonAsync<JsonObject>())!["predictions"]![0]!;
        var logRatio = Math.Log((double)prediction["probability"]! / (double)prediction["probabilities"]!["0"]!);
        Assert.Equal($"{blueOfSecondPixel}", $"{prediction["label"]}");
        Assert.Equal(((1 - 0.406) / 0.225) + (0.485 / 0.229), logRatio, 1e-3);

        static string Tensor(string name, long[] sizes) => JsonSerializer.Serialize(new
        {
            name,
            type = new { tensorType = new { elemType = 1, shape = new { dim = sizes.Select(dimValue => new { dimValue }) } } },
        });
    }

    [Fact]
    public async Task Score_RowsThatTheModelFailsOn_GetNullAndTheOthersAPrediction()
    {
        await ImportAsync("colors", Read("pipeline.onnx"));
        var rows = Rows().Select(row => $"{row!["a"]},{row["b"]},{row["c"]},{row["color"]}").Append(",1,1,red").Prepend("1,1,1,unknown");
        await _app.UploadAsync("paints", "a.csv", Encoding.UTF8.GetBytes($"a,b,c,color\n{string.Join('\n', rows)}\n"));

        var result = await _app.RunAsync("""
            { "kind": "batch", "name": "score", "tables": { "t": "paints" }, "query": "from t", "score": { "model": "colors" } }
            """);

        var predictions = result.Rows.Select(row => (row[4].ToString(), Probability: (double?)JsonValue.Create(row[5]))).ToList();
        Assert.Equal(("", null), predictions[0]);
        AssertEqual("pipeline", predictions[1..^1]);
        // The model imputes.
        Assert.NotNull(predictions[^1].Probability);
        using var refused = await _app.PostAsync("""{ "a": 1, "b": 1, "c": 1, "color": "unknown" }""", "api/models/colors/predict");
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
    }

    [Theory]
    [InlineData("net.safetensors", "a,b,c", null, "not an ONNX model")]
    [InlineData("net.onnx", null, null, "The model reads 3 columns through 'x'")]
    [InlineData("net.onnx", "a,b,A", null, "'a' is named twice.")]
    [InlineData("net.onnx", "a,b,c", "no,yes", "The model has 3 classes, but 2 are named.")]
    public async Task Import_WhatDoesNotFit_IsRefused(string file, string? features, string? classes, string words) =>
        Assert.Contains(words, await RefusedAsync(Read(file), features, classes), StringComparison.Ordinal);

    [Fact]
    public async Task Import_WeightsInAnotherFileOrAnUnknownOperator_IsRefused()
    {
        var (external, unknown) = (ModelProto.Parser.ParseFrom(Read("net.onnx")), ModelProto.Parser.ParseFrom(Read("net.onnx")));
        external.Graph.Initializer[0].DataLocation = TensorProto.Types.DataLocation.External;
        unknown.Graph.Node[1].OpType = "Unheard";

        Assert.Contains("weights in another file", await RefusedAsync(external.ToByteArray(), "a,b,c"), StringComparison.Ordinal);
        Assert.Contains("Unheard", await RefusedAsync(unknown.ToByteArray(), "a,b,c"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Train_FromSafetensorsWithoutLearning_PredictsAsPyTorchDoes()
    {
        await _app.UploadAsync("weights", "net.safetensors", Read("net.safetensors"));
        var rows = Enumerable.Range(0, 30).Select(i => $"{i % 7},{i % 5},{i % 2},{i % 3}");
        await _app.UploadAsync("points", "a.csv", Encoding.UTF8.GetBytes($"a,b,c,y\n{string.Join('\n', rows)}\n"));

        await _app.RunAsync(Spec(4));

        AssertEqual("net", await PredictAsync("started"));
        var failed = await _app.EndAsync(await _app.SubmitAsync(Spec(5)));
        Assert.Matches(@"No tensors fit '0\.[\w.]+' \(5 × 3\)", failed.Error!.Message);

        static string Spec(int units) => $$"""
            { "kind": "training", "name": "started", "epochs": 1, "optimizer": { "type": "sgd", "learningRate": 1e-9 },
              "data": { "dataset": "points", "features": ["a", "b", "c"], "label": { "column": "y", "classes": 3 }, "standardize": false },
              "model": { "weights": "weights/net.safetensors",
                "layers": [{ "type": "linear", "units": {{units}} }, "tanh", { "type": "linear", "units": 4 }, "tanh", "linear"] } }
            """;
    }

    private static byte[] Read(string file) =>
        File.ReadAllBytes(Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Training", "Imported", file));

    private static JsonArray Rows() => JsonNode.Parse(Read("rows.json"))!.AsArray();

    private static void AssertEqual(string model, List<(string Prediction, double? Probability)> actual)
    {
        var expected = JsonNode.Parse(Read($"{model}.json"))!.AsArray();
        Assert.Equal(expected.Count, actual.Count);
        foreach (var (theirs, ours) in expected.Zip(actual))
        {
            if (theirs![0]!.GetValueKind() == JsonValueKind.Number)
                Assert.Equal((double)theirs[0]!, JsonSerializer.Deserialize<double>(ours.Prediction), 1e-5);
            else
                Assert.Equal((string?)theirs[0], ours.Prediction);
            Assert.Equal((double?)theirs[1] ?? -1, ours.Probability ?? -1, 1e-5);
        }
    }

    private async Task<List<(string, double?)>> PredictAsync(string model)
    {
        using var response = await _app.Http.PostAsJsonAsync($"api/models/{model}/predict", new { rows = Rows() });
        var answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, answer);
        var predictions = JsonNode.Parse(answer)!["predictions"]!.AsArray();
        return [.. predictions.Select(p => ($"{p!["label"] ?? p["value"]}", (double?)p["probability"]))];
    }

    private Task<HttpResponseMessage> SendAsync(string name, byte[] onnx, string? features, string? classes) =>
        _app.Http.PostAsJsonAsync(
            $"api/models/{name}/import", new { onnx, features = features?.Split(','), classes = classes?.Split(',') });

    private async Task ImportAsync(string name, byte[] onnx, string? features = null, string? classes = null)
    {
        using var response = await SendAsync(name, onnx, features, classes);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task<string> RefusedAsync(byte[] onnx, string? features, string? classes = null)
    {
        using var response = await SendAsync("refused", onnx, features, classes);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        return (string)(await response.Content.ReadFromJsonAsync<JsonObject>())!["detail"]!;
    }
}
