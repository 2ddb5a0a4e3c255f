using System.Text.RegularExpressions;
using Pipeline.Jobs;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Trees and linear models, from a dataset to their predictions.</summary>
[Collection(TorchTests.Name)]
public sealed class EstimatorTests : IDisposable
{
    private const string Trees = """{ "preset": "trees", "rounds": 20, "learningRate": 0.3 }""";
    private const string Linear = "\"linear\"";

    // The times are closer than 32 bits can tell apart.
    private const string Mixed = """
        select 1.7e9 + i % 11 as time, if(i % 5 = 0, null, i % 7 - 3) as gap, if(i % 83 = 0, null, 'k' || i % 83) as kind,
            (i % 11) / 10 + if(i % 5 = 0, 2, (i % 7) / 6) + sin(i % 83) as y
        from range(3000) r(i)
        """;

    private const string Small = "select i % 10 as x, (i % 10 >= 8 and i % 3 = 0)::integer as y from range(600) r(i)";

    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly LocalTraining _training = new();

    public void Dispose() => _training.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Trees, "y", "r2")]
    [InlineData(Trees, "y > 1.5", "accuracy")]
    [InlineData(Trees, "(y > 0.8)::integer + (y > 2)::integer", "accuracy")]
    [InlineData(Linear, "y", "r2")]
    [InlineData(Linear, "y > 1.5", "accuracy")]
    [InlineData(Linear, "(y > 0.8)::integer + (y > 2)::integer", "accuracy")]
    public async Task Predict_CategoriesAndMissingValues_EqualsOnnxRuntimeAndLightGbm(string model, string label, string metric)
    {
        _training.Write("d", Mixed);
        var (job, _) = await _training.PublishAsync(Spec(model, label));
        var probe = new ModelProbe(_training, Enumerable.Range(0, 600).Select(i => new
        {
            time = 1.7e9 + (i % 23 / 2.0),
            gap = i % 4 == 0 ? null : (int?)((i % 9) - 4),
            kind = i % 89 == 0 ? null : $"k{i % 89}",
        }));

        var predicted = await probe.PipelineAsync();

        ModelProbe.AssertClose(predicted, probe.Onnx());
        if (model == Trees)
        {
            ModelProbe.AssertClose(probe.LightGbm(job), predicted);
            Assert.Contains("cat_threshold=", await File.ReadAllTextAsync(TreeFile(1)), StringComparison.Ordinal);
        }
        Assert.InRange((await VersionAsync()).Metrics[metric], 0.9, 1);
    }

    [Theory]
    [InlineData("\"trees\"")]
    [InlineData(Linear)]
    public async Task Train_NoisyLabels_StopsEarlyAndPublishesTheBestStep(string model)
    {
        _training.Write("d",
            "select i % 2 as x, 'k' || hash(i) % 97 as z, sin(i * i) as w, i % 2 + cos(i * i * i) as y from range(400) r(i)");

        var (job, _) = await _training.PublishAsync(Spec(model));

        var last = (await _training.Get<EpochRunner>().LastReportAsync(job.Run, s_ct))!;
        Assert.Equal((true, job.Spec.Stopping!.Patience), (last.Stop, last.Epoch - last.Best));
        var all = new DataShard("", [.. job.Index.Validation.SelectMany(shard => shard.Pieces)]);
        var samples = await _training.Get<SampleStore>().LoadAsync(job.Plan, job.Run, all, s_ct);
        var predicted = ModelRuntime.Predict(await _training.Get<ModelRuntime>().LoadAsync("m", 1, s_ct), samples, s_ct);
        var error = samples.Labels.Select((label, i) => Math.Abs(label - predicted.QuantityOf(i))).Average();
        Assert.Equal(error, (await VersionAsync()).Metrics["mae"], 1e-5);
    }

    // A third of the rows with x = 9 are positive, and 1 in 15 of all.
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Trees, "", 0.2, 0.5)]
    [InlineData(Trees, """, "classWeights": "balanced" """, 0.8, 1)]
    [InlineData(Linear, "", 0.2, 0.5)]
    [InlineData(Linear, """, "classWeights": "balanced" """, 0.8, 1)]
    public async Task Train_ClassWeights_RaiseTheRareClass(string model, string more, double low, double high)
    {
        _training.Write("d", Small);

        await _training.PublishAsync(Spec(model, more: more));

        Assert.InRange((await new ModelProbe(_training, [new { x = 9 }]).PipelineAsync())[1], low, high);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Trees, "")]
    [InlineData(Linear, "")]
    [InlineData("\"mlp\"", """, "epochs": 4 """)]
    public async Task Train_OnlyTheGapsOfANumberMatter_LearnsThem(string model, string more)
    {
        _training.Write("d", "select if(i % 2 = 0, 1, null) as x, i % 2 as y from range(120) r(i)");
        await _training.PublishAsync(Spec(model, more: more));
        var probe = new ModelProbe(_training, [new { x = 1 }, new { x = (int?)null }]);

        var predicted = await probe.PipelineAsync();

        Assert.Equal([1, 0, 0, 1], predicted.Select(probability => Math.Round(probability)));
        ModelProbe.AssertClose(predicted, probe.Onnx());
    }

    [Fact]
    public async Task Predict_AGapThatTrainingDidNotHave_CountsAsTheMean()
    {
        _training.Write("d", "select 100 + i % 9 as x, i % 9 + 0.5 as y from range(400) r(i)");
        await _training.PublishAsync(Spec(Trees));
        var probe = new ModelProbe(_training, [new { x = (int?)null }]);

        Assert.All([.. await probe.PipelineAsync(), .. probe.Onnx()], (double value) => Assert.Equal(4.5, value, 0.1));
    }

    [Theory]
    [InlineData(Trees)]
    [InlineData(Linear)]
    public async Task Train_AFewRowsWithoutInformation_PredictsThePrior(string model)
    {
        _training.Write("d", "select 1 as x, null::varchar as kind, i < 2 as y from range(6) r(i)");
        await _training.PublishAsync(Spec(model));
        var probe = new ModelProbe(_training, [new { x = 1, kind = "a" }]);

        Assert.All([await probe.PipelineAsync(), probe.Onnx()], predicted => Assert.Equal(0.25, predicted[1], 0.01));
    }

    [Fact]
    public async Task Train_Twice_GivesTheSameTrees()
    {
        _training.Write("d", Mixed);

        await _training.PublishAsync(Spec(Trees), "first");
        await _training.PublishAsync(Spec(Trees), "second");

        Assert.Equal(await File.ReadAllTextAsync(TreeFile(1)), await File.ReadAllTextAsync(TreeFile(2)));
    }

    [Fact]
    public async Task Train_BeyondTheMemory_IsRefusedWithASampleThatFits()
    {
        _training.Write("d", Mixed);
        var pool = new InstancePool(1, 1, 1, Memory: 600_000);
        var whole = await _training.StartAsync(Spec(Trees), "whole");

        var refused = Assert.Throws<TrainingException>(() => EstimatorMemory.CountWorkers(whole, pool));

        Assert.Contains("data.sample to 0.33.", refused.Advice, StringComparison.Ordinal);
        var sampled = await _training.StartAsync(Spec(Trees, data: """, "sample": 0.33 """), "sampled");
        Assert.InRange(sampled.Index.TrainingCount() + sampled.Index.ValidationCount(), 900, 1_100);
        Assert.Equal(1, EstimatorMemory.CountWorkers(sampled, pool));
    }

    [Fact]
    public async Task Load_CorruptTrees_IsAnError()
    {
        _training.Write("d", Small);
        await _training.PublishAsync(Spec(Trees));
        var text = await File.ReadAllTextAsync(TreeFile(1));
        (string Pattern, string With)[] edits =
            [("end of trees", ""), (@"left_child=\S+", "left_child=0"), ("split_feature=0", "split_feature=7"), ("threshold=", "x=")];

        foreach (var (pattern, with) in edits)
        {
            await File.WriteAllTextAsync(TreeFile(1), Regex.Replace(text, pattern, with));
            var error = await Assert.ThrowsAsync<TrainingException>(() => _training.Get<ModelRuntime>().LoadAsync("m", 1, s_ct));
            Assert.Contains("model.txt is corrupt", error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("\"XGBoost\"", "", "Use 'trees'")]
    [InlineData("\"logistic-regression\"", "", "Use 'linear'")]
    [InlineData("\"knn\"", "", "best, trees, linear")]
    [InlineData(Trees, """, "epochs": 5 """, "model.rounds")]
    [InlineData(Linear, """, "workers": 2 """, "is for networks")]
    [InlineData("\"best\"", """, "strategy": "federated" """, "all rows to one worker")]
    [InlineData("""{ "preset": "trees", "from": "m" }""", "", "is for networks")]
    [InlineData("""{ "preset": "mlp", "leaves": 5 }""", "", "leaves")]
    [InlineData("\"mlp\"", """, "search": { "model": ["mlp", "trees"] } """, "Only networks")]
    public void Read_WhatDoesNotApply_IsOneErrorWithTheRemedy(string model, string more, string expected)
    {
        var error = Assert.Throws<SpecException>(() => LocalTraining.Read(Spec(model, more: more)));

        Assert.Contains(expected, Assert.Single(error.Faults).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Best_WithoutPyTorch_ComparesTheOthersAndSaysSo()
    {
        _training.Write("d", Small);

        var plan = Candidates.LoadLibraries(await _training.PlanAsync(Spec("\"best\"")), model =>
        {
            if (!model.IsEstimator)
                throw new TorchUnavailableException("No PyTorch.");
        });

        Assert.Equal(["linear", "trees"], plan.Trials!.Select(trial => trial.Values["model"]));
        Assert.Equal(["The model 'mlp' was not tried. No PyTorch."], plan.Warnings);
    }

    [Theory]
    [InlineData("mse", "\"y\"", "")]
    [InlineData("huber", "\"y\"", "")]
    [InlineData("bce", "\"y\"", """, "classWeights": [1, 3] """)]
    [InlineData("cross-entropy", """{ "column": "y", "classes": 3 }""", """, "classWeights": [1, 3, 2] """)]
    public void Objective_Loss_IsPyTorchs(string loss, string label, string more)
    {
        TorchLibrary.EnsureLoaded();
        var spec = LocalTraining.Read($$"""
            { "kind": "training", "name": "m", "data": { "dataset": "d", "label": {{label}} }, "loss": "{{loss}}"{{more}} }
            """);
        float[] targets = [0, 1, 1, 0, 1];
        float[] scores = [.. Enumerable.Range(0, targets.Length * spec.Outputs()).Select(i => 3 * MathF.Sin(i + 0.2f))];

        Assert.Equal(Losses.Sum(spec, scores, targets), new Objective(spec).Sum([.. scores], targets), 1e-4);
    }

    internal static string Spec(string model, string label = "y", string data = "", string more = "") => $$"""
        { "kind": "training", "name": "m", "data": { "dataset": "d", "label": "{{label}}"{{data}} }, "model": {{model}}{{more}} }
        """;

    private string TreeFile(int version) => _training.Path("models", "m", $"{version}", "model.txt");

    private async Task<ModelVersionView> VersionAsync() => (await _training.Get<ModelStore>().GetAsync("m", s_ct)).Versions[0];
}
