using System.Text.Json;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Dates are not extrapolated, and features that make the metrics meaningless are named.</summary>
[Collection(TorchTests.Name)]
public sealed class FeatureWarningTests : IDisposable
{
    private readonly LocalTraining _training = new();

    public void Dispose() => _training.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Predict_RowsOfLaterDates_StaysRight_AlsoInOnnx_AndCountsThem()
    {
        _training.Write(
            "d", "select date '2025-03-01' + (i * 11 % 28)::integer as day, i % 37 / 4 as km, "
                + "3 + 2 * km + sin(i) / 2 as y from range(300) r(i)");
        await _training.PublishAsync(Spec(epochs: 15));
        DateTime[] days = [new(2025, 3, 12), new(2026, 3, 11), new(2031, 8, 6), new(1999, 1, 6)];
        var rows = JsonSerializer.SerializeToElement(new { rows = days.Select(day => new { day = $"{day:yyyy-MM-dd}", km = 5 }) });

        var answer = await _training.Get<PredictionService>().PredictAsync("d", null, rows, default);

        Assert.All(answer.Predictions, prediction => Assert.InRange(prediction.Value!.Value, 12, 14));
        Assert.Equal(3, answer.RowsOutsideRange);
        using var session = new InferenceSession(await _training.Store.ReadAllAsync("models", "d/1/model.onnx", default));
        using var outputs = session.Run([Input("km", _ => 5.0), Input("epoch(\"day\")", day => (day - DateTime.UnixEpoch).TotalSeconds),
            Input("month(\"day\")", day => $"{day.Month}"), Input("isodow(\"day\")", day => $"{(int)day.DayOfWeek}")]);
        Assert.All(
            outputs.Single().AsTensor<double>().Zip(answer.Predictions), pair => Assert.Equal(pair.Second.Value!.Value, pair.First, 1e-4));

        // As an earlier version stored it.
        var model = await _training.Get<ModelStore>().OpenAsync("d", null, default);
        var stored =
            model with { Data = model.Data with { Features = [.. model.Data.Features.Select(f => f with { Min = null, Max = null })] } };
        var samples = SampleReader.Empty(stored.Data);
        samples.Numbers.AddRange(days.SelectMany(day => new[] { (day - DateTime.UnixEpoch).TotalSeconds, 0, 0, 500 }));
        samples.Labels.AddRange(days.Select(_ => 0.0));
        Assert.Equal(3, TrainingRange.CountOutside(stored, samples));

        NamedOnnxValue Input<T>(string name, Func<DateTime, T> value) =>
            NamedOnnxValue.CreateFromTensor(name, new DenseTensor<T>(days.Select(value).ToArray(), [days.Length]));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("hash(i) % 3 = 0", "if(y, 'yes', 'no') as alive", "single feature: 'alive'")]
    [LongData("hash(i) % 3 = 0", "y::integer * 50 + sin(i) as refund", "single feature: 'refund'")]
    [LongData("hash(i) % 40 < 15", "'code' || hash(i) % 40 as code", "single feature: 'code'")]
    [InlineData("10 + sin(i)", "y * 1.19 as gross", "single feature: 'gross'")]
    [LongData("hash(i) % 3 = 0", "i + 1000 as passenger", "like ids, which say nothing about new rows: 'passenger'")]
    [LongData("hash(i) % 3 = 0", "md5(i::varchar) as ticket, (i * 7919 % 90) * 1000 as CustomerID", "'ticket', 'CustomerID'")]
    [InlineData("hash(i) % 3 = 0", "(y and hash(i + 7) % 5 > 0)::integer as hint, (hash(i, 1) % 900000)::integer as price, 1 as one", null)]
    [LongData("i < 150", "1 as one, date '2026-01-01' + (i * 97 % 300)::integer as day", null)]
    [LongData("i in (3, 200)", "i % 40 as grid", null)]
    public async Task Train_AFeatureThatLeaksTheLabelOrIsAnId_IsNamed(string label, string columns, string? says)
    {
        _training.Write("d", $"select {label} as y, cos(i * 1.7) as x, {columns} from range(300) r(i)");

        await _training.PublishAsync(Spec(epochs: 1));

        var warnings = (await _training.Get<ModelStore>().GetAsync("d", default)).Versions[0].Warnings ?? [];
        var found = warnings.Where(warning => warning.Contains("xclude", StringComparison.Ordinal));
        if (says is null)
            Assert.Empty(found);
        else
            Assert.Contains(says, Assert.Single(found), StringComparison.Ordinal);
    }

    private static string Spec(int epochs) =>
        $$"""{ "kind": "training", "name": "d", "data": { "dataset": "d", "label": "y" }, "epochs": {{epochs}}, "workers": 1 }""";
}
