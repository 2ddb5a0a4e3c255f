using Pipeline.Jobs;
using Pipeline.Streams;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Importance, explanations, thresholds, drift and promotions, for models whose right answers are known.</summary>
public sealed class InspectionTests
{
    private static readonly DataSpec s_data =
        new("d", [new("a", null), new("b", null), new("unused", null)], null, new LabelSpec("y", [], false), null, null, 0.1, false);

    // Shuffling an independent term adds twice its variance to the squared error.
    [Fact]
    public void Importance_OfALinearFunction_IsTwiceEachTermsShareOfTheVariance()
    {
        var importance = PermutationImportance.Measure(s_data, Uniform(20_000), Linear).Columns;

        Assert.Equal(["b", "a", "unused"], importance.Keys);
        Assert.Equal(2 * 0.9, importance["b"], 0.05);
        Assert.Equal(2 * 0.1, importance["a"], 0.01);
        Assert.Equal(0, importance["unused"]);
    }

    [Fact]
    public void Importance_OfTheOnlyFeatureThatFindsARareClass_IsHalfOfTheAuc()
    {
        var samples = Uniform(20_000);
        for (var row = 0; row < samples.Count; row++)
            samples.Labels[row] = samples.Numbers[3 * row] > 0.97 ? 1 : 0;

        var importance = PermutationImportance.Measure(s_data with { Label = new("y", ["0", "1"], false) }, samples, rows =>
            new Predictions(2, new float[rows.Count], [.. rows.Numbers.Chunk(3).SelectMany(x => new[] { 0, (float)x[0] })], 0));

        Assert.Equal("auc", importance.Metric);
        Assert.Equal(0.5, importance.Columns["a"], 0.04);
    }

    // For a linear function, these are the Shapley values.
    [Fact]
    public void Explanation_OfALinearFunction_IsEachWeightTimesTheDistanceFromTheMean()
    {
        var none = new Dictionary<string, DataPiece>();
        var training = Uniform(20_000);
        var report = new DataReport(none, none, training.Count, [], [], 0);
        var model = new ModelDocument("m", 1, s_data, [], new ModelSpec([]), "mse", 1, Scaling.None)
        {
            Profile = [.. s_data.Features.Select((feature, i) => FeatureProfile.Measure(feature, i, [report], training))],
        };
        var rows = Uniform(50);

        var explanations = new Explainer(model, Linear).Explain(rows, Linear(rows), null);

        foreach (var (x, effects) in rows.Numbers.Chunk(3).Zip(explanations))
        {
            Assert.Equal(2, effects.Count);
            Assert.True(Math.Abs(effects[0].Effect) >= Math.Abs(effects[1].Effect));
            Assert.Equal(x[0] - 0.5, effects.Single(one => one.Column == "a").Effect, 0.02);
            Assert.Equal(-3 * (x[1] - 0.5), effects.Single(one => one.Column == "b").Effect, 0.02);
        }
    }

    [Theory]
    [InlineData("f1", "f1-binary", 1)]
    [InlineData("balanced-accuracy", "balanced-accuracy", 1)]
    [InlineData("balanced-accuracy", "balanced-accuracy", 0)]
    public void Threshold_ThatIsChosen_EqualsTheBestOfAGridSearch(string rule, string metric, int positive)
    {
        var random = new Random(3);
        float[] labels = [.. Enumerable.Range(0, 400).Select(_ => random.Next(8) == 0 ? 1f : 0)];
        var logits = labels.SelectMany(label => new[] { 0, label + (random.Next(12) / 4f) - 4 });
        var predictions = new Predictions(2, labels, [.. logits], 0);

        var chosen = DecisionThreshold.Maximize(rule, positive, predictions);

        var best = Enumerable.Range(1, 999).Max(i => Metrics.Of(metric, new DecisionThreshold(positive, i / 1000.0).Apply(predictions)));
        Assert.Equal(best, Metrics.Of(metric, chosen.Apply(predictions)), 12);
        Assert.True(best > Metrics.Of(metric, predictions));
    }

    [Theory]
    [InlineData(1, 1, 0, true)]
    [InlineData(1, 1, 0.2, false)]
    [InlineData(10, 5, 0.2, false)]
    [InlineData(1_000, 300, 0.2, true)]
    [InlineData(1_000_000, 240_000, 0.2, false)]
    [InlineData(1_000, 1_000, 1, false)]
    public void Drift_IsAnIncreaseBeyondTheToleranceAndBeyondChance(long rows, long missing, double inTraining, bool warns)
    {
        var counts = new DriftCounts(rows, [new DriftCount("a", DriftCounts.Missing, missing, inTraining)]);

        Assert.Equal(warns, Assert.Single(counts.Report(DriftCounts.DefaultTolerance)).Warning is not null);
    }

    [Fact]
    public void Drift_OfAStream_ShowsAfterManyGoodRows_AndEndsWithThem()
    {
        var recent = new RecentDrift(DriftCounts.Empty, DriftCounts.Empty);

        Assert.Empty(Add(1_000, new DriftCounts(100, [])));
        Assert.Single(Add(1, new DriftCounts(100, [new DriftCount("a", DriftCounts.Missing, 100, 0)])));
        Assert.Empty(Add(10, new DriftCounts(100, [])));

        List<string> Add(int times, DriftCounts counts)
        {
            for (var i = 0; i < times; i++)
                recent = recent.Add(counts);
            return DriftCounts.WarningsOf(RecentDrift.Report([new PartitionState { Drift = recent }], DriftCounts.DefaultTolerance));
        }
    }

    [Theory]
    [InlineData("auc", 0.8, 0.9, 0, 0, 2)]
    [InlineData("auc", 0.8, 0.8, 0, 0, null)]
    [InlineData("auc", 0.8, 0.9, 0.2, 0, null)]
    [InlineData("auc", 0.8, 0.9, 0, 7, null)]
    [InlineData("auc", 0.3, 0.4, 0, 0, null)]
    [InlineData("rmse", 0.3, 0.2, 0, 0, 2)]
    [InlineData("rmse", 0.3, 0.4, 0, 0, null)]
    public void Promotion_NeedsToBeatTheChampionAndTheBaseline(
        string metric, double champion, double challenger, double minimumChange, int unscored, int? promoted)
    {
        var comparison = new Comparison(metric, [new(new("m", 2), [challenger], unscored), new(new("m", 1), [champion], 0)], [0.5]);

        Assert.Equal(promoted, comparison.Decide(new("m", 1), isPromoted: true, minimumChange).Promote?.Version);
        Assert.Equal(promoted ?? 1, comparison.Decide(new("m", 1), isPromoted: false, minimumChange).Promote?.Version);
    }

    private static Samples Uniform(int rows)
    {
        var random = new Random(rows);
        var samples = SampleReader.Empty(s_data);
        samples.Numbers.AddRange(Enumerable.Range(0, 3 * rows).Select(_ => random.NextDouble()));
        samples.Labels.AddRange(samples.Numbers.Chunk(3).Select(x => 100 + x[0] - (3 * x[1])));
        return samples;
    }

    private static Predictions Linear(Samples rows) =>
        new(1, new float[rows.Count], [.. rows.Numbers.Chunk(3).Select(x => (float)(x[0] - (3 * x[1])))], 0) { Origin = 100 };
}
