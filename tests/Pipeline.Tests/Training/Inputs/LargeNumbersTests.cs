using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Large numbers that lie close together, such as times in seconds since 1970: what tells them apart reaches the network.</summary>
public sealed class LargeNumbersTests : IDisposable
{
    private const double Start = 1_650_000_000;

    private readonly LocalTraining _training = new();

    public void Dispose() => _training.Dispose();

    [Fact]
    public async Task Start_TimesInSeconds_AreScaledInSixtyFourBits()
    {
        // Two files are two tasks' worth of sums.
        _training.Write("times", $"select {Start}::bigint + i as t, {Start} + i / 4.0 as y from range(60) r(i)", "part-0");
        _training.Write("times", $"select {Start}::bigint + 60 + i as t, {Start} + 15 + i / 4.0 as y from range(60) r(i)", "part-1");

        var job = await _training.StartAsync("""
            { "kind": "training", "name": "times", "data": { "dataset": "times", "features": ["t"], "label": "y", "validation": 0.1 }, "model": "mlp", "loss": "mse", "workers": 1 }
            """);

        var samples = new Samples(1, isImage: false);
        for (var shard = 0; shard < job.SliceCount; shard++)
        {
            var some = await _training.SamplesAsync(job, shard);
            for (var i = 0; i < some.Count; i++)
                samples.Add(some, i);
        }
        var (mean, deviation) = Known(samples.Numbers);
        Assert.Equal(mean, job.Index.Scaling.Means[0], 5);
        Assert.Equal(deviation, job.Index.Scaling.Deviations[0], 5);
        var (inputs, targets) = job.Batches.Make(samples, [.. Enumerable.Range(0, samples.Count)], 0, null);
        Assert.Equal(samples.Count, inputs.Distinct().Count());
        Assert.All(samples.Numbers.Zip(inputs), pair => Assert.Equal((pair.First - mean) / deviation, pair.Second, 5));
        // Label and feature rise together, so scaled they are the same.
        Assert.All(inputs.Zip(targets), pair => Assert.Equal(pair.First, pair.Second, 5));
    }

    [Fact]
    public void Of_TasksOfDifferentMeans_IsTheDeviationOfAllValues()
    {
        double[][] tasks = [[Start, Start + 1], [Start + 1_000, Start + 1_001, Start + 1_005], []];
        var spec = LocalTraining.Read(MoonSpec.Of().Replace("""["x", "y"]""", """["x"]""", StringComparison.Ordinal));

        var scaling = Scaling.Of(spec, [.. tasks.Select(values => Report(values, values.FirstOrDefault()))]);

        var (mean, deviation) = Known([.. tasks.SelectMany(t => t)]);
        Assert.Equal(mean, scaling.Means[0], 6);
        Assert.Equal(deviation, scaling.Deviations[0], 6);
    }

    [Theory]
    [InlineData(0.1, 1)]
    [InlineData(1e-9, 1)]
    [InlineData(Start, 1)]
    public void Of_OneValueEverywhere_DividesByOne(double value, double deviation)
    {
        var spec = LocalTraining.Read(MoonSpec.Of().Replace("""["x", "y"]""", """["x"]""", StringComparison.Ordinal));

        var scaling = Scaling.Of(spec, [Report([value, value, value], value), Report([value, value], value)]);

        Assert.Equal(deviation, scaling.Deviations[0]);
    }

    [Fact]
    public void Of_PredictedTimes_KeepTheirSeconds()
    {
        var scaling = new Scaling([], [], Start, 60);
        var one = Predictions.Of("mse", 1, [0, 0.5f], [0.05f, 0.5f], scaling, 0);

        var all = Predictions.Join([Predictions.FromBytes(one.ToBytes()), one]);

        Assert.Equal([Start + 3, Start + 30, Start + 3, Start + 30], Enumerable.Range(0, 4).Select(i => Math.Round(all.QuantityOf(i), 3)));
        Assert.Equal(1.5, Metrics.Of("mae", all), 4);
    }

    private static DataReport Report(double[] values, double origin)
    {
        var distances = values.Select(v => v - origin).ToList();
        var (sum, squares) = (distances.Sum(), distances.Sum(d => d * d));
        return new DataReport(new Dictionary<string, DataPiece>(), new Dictionary<string, DataPiece>(), values.Length, [sum, 0], [squares, 0], 0) { Origins = [origin, 0] };
    }

    private static (double Mean, double Deviation) Known(IReadOnlyList<double> values)
    {
        var mean = Start + values.Average(v => v - Start);
        return (mean, Math.Sqrt(values.Average(v => (v - mean) * (v - mean))));
    }
}
