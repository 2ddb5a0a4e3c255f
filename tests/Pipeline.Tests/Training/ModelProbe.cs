using System.Runtime.InteropServices;
using System.Text.Json;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Predicts with version 1 of the model <c>m</c> in three ways. Each returns the values or probabilities, row by row.</summary>
internal sealed class ModelProbe(LocalTraining training, IEnumerable<object> rows)
{
    private readonly JsonElement[] _rows = [.. rows.Select(row => JsonSerializer.SerializeToElement(row))];

    public static void AssertClose(double[] expected, double[] actual) =>
        Assert.Equal(expected, actual, (left, right) => Math.Abs(left - right) <= 2e-5);

    public async Task<double[]> PipelineAsync()
    {
        var body = JsonSerializer.SerializeToElement(new { rows = _rows });
        var answer = await training.Get<PredictionService>().PredictAsync("m", 1, body, CancellationToken.None);
        return [.. answer.Predictions.SelectMany(prediction => prediction.Probabilities?.Values ?? [prediction.Value!.Value])];
    }

    public double[] Onnx()
    {
        using var session = new InferenceSession(training.Path("models", "m", "1", "model.onnx"));
        using var outputs = session.Run([.. session.InputMetadata.Select(input => Input(input.Key, input.Value.ElementType))]);
        return outputs.Count == 1 ? [.. outputs[0].AsTensor<double>()] : [.. outputs[1].AsTensor<float>()];

        NamedOnnxValue Input(string name, Type type)
        {
            var values = _rows.Select(row => row.GetProperty(name));
            if (type == typeof(double))
                return Tensor(name, values.Select(Number), _rows.Length);
            if (type == typeof(string))
                return Tensor(name, values.Select(value => value.GetString() ?? ""), _rows.Length);
            var terms = JsonSerializer.Deserialize<uint[]>(session.ModelMetadata.CustomMetadataMap[$"terms:{name}"])!;
            var found = values.SelectMany(value => terms.Select(TextTerms.Hashes(value.GetString() ?? "").Contains));
            return Tensor(name, found, _rows.Length, terms.Length);
        }
    }

    /// <summary>LightGBM's own predictions from the published file. The features must be numbers or categories.</summary>
    public double[] LightGbm(TrainingJob job)
    {
        var features = job.Spec.Data.Features;
        double[] inputs = [.. _rows.SelectMany(row => features.Select(feature => Encode(feature, row.GetProperty(feature.Column))))];
        var classes = job.Spec.Data.Label.Classes.Count;
        var outputs = new double[_rows.Length * (classes > 2 ? classes : 1)];
        byte[] model = [.. File.ReadAllBytes(training.Path("models", "m", "1", "model.txt")), 0];
        Assert.Equal(0, LGBM_BoosterLoadModelFromString(model, out _, out var booster));
        Assert.Equal(0, LGBM_BoosterPredictForMat(
            booster, inputs, 1, _rows.Length, features.Count, 1, 0, 0, -1, [.. "num_threads=1\0"u8], out _, outputs));
        Assert.Equal(0, LGBM_BoosterFree(booster));
        return classes switch
        {
            0 => [.. outputs.Select(value => (value * job.Index.Scaling.LabelDeviation) + job.Index.Scaling.LabelMean)],
            2 => [.. outputs.SelectMany(probability => new[] { 1 - probability, probability })],
            _ => outputs,
        };

        static double Encode(FeatureSpec feature, JsonElement value) =>
            feature.Categories?.TakeWhile(category => category != value.GetString()).Count() ?? Number(value);
    }

    private static double Number(JsonElement value) => value.ValueKind == JsonValueKind.Null ? double.NaN : value.GetDouble();

    private static NamedOnnxValue Tensor<T>(string name, IEnumerable<T> values, params int[] shape) =>
        NamedOnnxValue.CreateFromTensor(name, new DenseTensor<T>(values.ToArray(), shape));

    [DllImport(LightGbmLibrary.Name)]
    private static extern int LGBM_BoosterLoadModelFromString(byte[] model, out int rounds, out nint booster);

    [DllImport(LightGbmLibrary.Name)]
    private static extern int LGBM_BoosterPredictForMat(
        nint booster, double[] inputs, int type, int rows, int columns, int isRowMajor, int kind, int firstRound, int rounds,
        byte[] parameters, out long count, [Out] double[] outputs);

    [DllImport(LightGbmLibrary.Name)]
    private static extern int LGBM_BoosterFree(nint booster);
}
