using System.Text.Json;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>What a spec leaves open follows from the data, and a model says when it should not be trusted.</summary>
[Collection(TorchTests.Name)]
public sealed class DefaultsTests : IDisposable
{
    private const string Line = "select i / 10.0 as x, 3 * i / 10.0 + 7 as y from range(150) r(i)";
    private const string Rare = "select (i * 37 % 101) / 101.0 as x, (i in (40, 90, 140))::integer as y from range(150) r(i)";
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly LocalTraining _training = new();

    public void Dispose() => _training.Dispose();

    [Theory]
    [InlineData("if(i % 3 = 0, 'yes', 'no')", "", "no yes")]
    [InlineData("i % 3 = 0", "", "false true")]
    [InlineData("[-1, 2, 10][1 + i % 3]::double", "", "-1 2 10")]
    [InlineData("i % 3", """, "metrics": ["rmse"] """, "")]
    [InlineData("i % 3 + 0.5", "", "")]
    [InlineData("i % 21", "", "")]
    public async Task Start_OnlyALabel_InfersTheTaskAndTheClasses(string label, string more, string classes)
    {
        _training.Write("d", $"select i as x, {label} as y from range(90) r(i)");

        var job = await _training.StartAsync(Spec(more: more));

        Assert.Equal(classes, string.Join(' ', job.Spec.Data.Label.Classes));
        Assert.Equal(classes.Length == 0 ? "mse" : "cross-entropy", job.Spec.Loss);
        Assert.Equal(["x"], job.Spec.Data.Features.Select(f => f.Column));
        var samples = await _training.SamplesAsync(job, 0);
        if (classes.Length > 0)
            Assert.Equal(samples.Numbers.Select(i => job.Spec.Outputs() == 3 ? i % 3 : i % 3 == 0 ? 1 : 0), samples.Labels);
    }

    [Theory]
    [InlineData(150, "", 1)]
    [InlineData(150, """, "workers": 2 """, 2)]
    [InlineData(150, """, "strategy": "local-sgd" """, 2)]
    [InlineData(150, """, "exchange": "fp16" """, 2)]
    [InlineData(2_500, "", 2)]
    public async Task Start_WithoutWorkers_TakesOneForSmallDataIfTheWeightsAreTheSame(int rows, string more, int workers)
    {
        _training.Write("d", $"select i % 500 as x, i / 2 as y from range({rows}) r(i)");

        var job = await _training.StartAsync(Spec(""", "features": [{ "column": "x", "oneHot": 500 }] """, more: more));

        Assert.Equal((workers, workers), (job.Spec.Workers, (await _training.Activities.StartTraining(job.Run, s_ct)).Workers));
    }

    [Fact]
    public async Task Plan_DefaultFeatures_AreTheUsableColumnsThatTheLabelDoesNotRead()
    {
        _training.Write("d",
            "select i as id, i as \"a b\", 'x' as kind, date '2026-01-01' as day, [i] as list, i as y from range(20) r(i)");

        var plan = await _training.PlanAsync(Spec(""", "exclude": ["ID"] """, label: "y > 5"));

        Assert.Equal(["a b", "kind", "epoch(\"day\")", "month(\"day\")", "isodow(\"day\")"], plan.Spec.Data.Features.Select(f => f.Column));
        Assert.Contains("'list'", Assert.Single(plan.Warnings!), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""", "features": ["x", "Y"] """, "/data/features/1", "is the label")]
    [InlineData(""", "exclude": ["xx"] """, "/data/exclude/0", "no column 'xx'")]
    [InlineData(""", "exclude": ["x"] """, "/data/features", "no other column")]
    [InlineData(""", "validation": { "where": "x + 1" } """, "/data/validation/where", "must be BOOLEAN")]
    public async Task Plan_DataThatDoesNotFit_IsRefused(string data, string pointer, string says)
    {
        _training.Write("d", Line);

        var fault = Assert.Single((await Assert.ThrowsAsync<SpecException>(() => _training.PlanAsync(Spec(data)))).Faults);

        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(says, fault.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'a'", "", "the same value in every row")]
    [InlineData("i / 2", """, "loss": "cross-entropy" """, "has the value 0.5")]
    [InlineData("i % 3", """, "metrics": ["recall"] """, "Use 'recall-macro'")]
    public async Task Start_LabelsThatDoNotFit_AreRefused(string label, string more, string says)
    {
        _training.Write("d", $"select i as x, {label} as y from range(90) r(i)");

        Assert.Contains(says, (await _training.RefusedAsync(Spec(more: more))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_ValidationByACondition_SplitsTheRowsByIt()
    {
        _training.Write("d", "select i as x, i / 2 as y, nullif(i, 95) as day from range(100) r(i)");

        var job = await _training.StartAsync(
            Spec(""", "features": ["x"], "where": "x >= 10 or x = 0", "validation": { "where": "day >= 80" } """));

        Assert.Equal(Enumerable.Range(80, 20).Where(i => i != 95).Select(i => (double)i), (await ValidationAsync(job)).Numbers.Order());
        Assert.Equal(72, job.Index.TrainingCount());
    }

    [Fact]
    public async Task Start_PreparedSamplesAreLost_MakesTheSameAgain()
    {
        _training.Write("d", "select nullif(i, 5) as x, 'c' || (i % 40) as kind, i % 3 + 1 as y from range(120) r(i)");
        var job = await _training.StartAsync(Spec());
        var before = await ValidationAsync(job);

        await _training.Store.DeleteAsync(JobFiles.Container, job.Run.Data(0), s_ct);

        Assert.Equal(before.ToBytes(), (await ValidationAsync(job)).ToBytes());
    }

    [Fact]
    public async Task Open_APlanOfAnEarlierVersion_KeepsItsSplitAndItsSettings()
    {
        _training.Write("d", Rare);
        var plan = JsonSerializer.SerializeToNode(
            await _training.PlanAsync(Spec(more: """, "loss": "bce", "seed": 2 """)), StoredJson.Options)!;
        Assert.True(plan["spec"]!.AsObject().Remove("open") && plan["spec"]!["data"]!.AsObject().Remove("stratify"));
        var run = new JobRun("old", "run");
        await _training.Get<JobPlans>().WriteAsync(run, plan.Deserialize<TrainingPlan>(StoredJson.Options)!, s_ct);

        await _training.Activities.PrepareSamples(new PrepareRef("old", "run", 0), s_ct);
        await _training.Activities.StartTraining(run, s_ct);

        var job = await _training.Get<TrainingWorkspace>().OpenAsync(run, s_ct);
        Assert.Equal((64, 10, 0.001, null), (job.Spec.BatchSize, job.Spec.Epochs, job.Spec.Optimizer.LearningRate, job.Spec.Stopping));
        var drawn = Enumerable.Range(0, 150).Where(i => new SeededRandom(SeededRandom.Mix(2, 0x68656c64, 0, 0, (ulong)i)).Fraction() < 0.1);
        Assert.Equal(drawn.Select(i => i * 37 % 101 / 101.0).Order(), (await ValidationAsync(job)).Numbers.Order());
    }

    [Fact]
    public async Task Publish_NoiseWithARareClass_ValidatesOnItAndWarns()
    {
        _training.Write("d", Rare);

        var (job, _) = await _training.PublishAsync(Spec(more: """, "epochs": 2, "seed": 2 """));

        var labels = (await ValidationAsync(job)).Labels;
        Assert.Equal((16, 1), (labels.Count, labels.Sum()));
        var version = await VersionAsync();
        Assert.Equal((15.0 / 16, 0, 0.5), (version.Baseline!["accuracy"], version.Baseline["f1-binary"], version.Baseline["auc"]));
        Assert.Contains(version.Warnings!,
            w => w.Contains("no better than always predicting the majority class", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Publish_AClassWithoutValidationSamples_Warns()
    {
        _training.Write("d", Rare);

        await _training.PublishAsync(Spec(""", "validation": { "where": "y = 0 and x < 0.2" } """, """, "epochs": 1 """));

        Assert.StartsWith("No validation sample has the class '1'", (await VersionAsync()).Warnings![0], StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Publish_ALine_IsLearntByDefault_AndWarnsIfCutShort()
    {
        _training.Write("d", Line);

        await _training.PublishAsync(Spec(more: """, "model": "logistic", "options": { "slices": 2 } """));
        var learnt = await VersionAsync();
        var (job, _) = await _training.PublishAsync(Spec(more: """, "model": "logistic", "epochs": 2 """), "short");

        Assert.InRange(learnt.Metrics["r2"], 0.999, 1);
        Assert.Null(learnt.Warnings);
        var mean = job.Index.Scaling.LabelMean;
        Assert.Equal((await ValidationAsync(job)).Labels.Average(y => Math.Abs(y - mean)), learnt.Baseline!["mae"], 1e-4);
        Assert.Contains((await VersionAsync()).Warnings!, w => w.StartsWith("Training has not converged", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Publish_MissingNumbersAndManyCategories_AreTheSameInOnnx()
    {
        _training.Write("d", """
            select 'shop ' || (i % 40) as shop, if(i % 5 = 0, null, i % 7 + 10) as age, 'name ' || i as name, if(i % 40 < 20, 3, 7) as y
            from range(400) r(i)
            """);

        var (job, _) = await _training.PublishAsync(Spec(more: """, "epochs": 4, "options": { "slices": 2 } """));

        var features = job.Spec.Data.Features;
        Assert.Equal((13, null, 1), (features[0].Embedding, features[2].Embedding, features[2].Categories!.Count));
        Assert.Equal(13, features[1].Fill!.Value, 0.2);
        Assert.Equal(1, (await VersionAsync()).Metrics["accuracy"]);
        string[] shops = ["shop 1", "shop 1", "shop 39", "new"];
        double?[] ages = [null, features[1].Fill, 12, null];
        var rows = JsonSerializer.SerializeToElement(new { rows = shops.Zip(ages, (shop, age) => new { shop, age, name = "n" }) });
        var said = (await _training.Get<PredictionService>().PredictAsync("m", null, rows, s_ct)).Predictions;
        Assert.Equal(said[0].Probability!.Value, said[1].Probability!.Value, 1e-5);
        using var session = new InferenceSession(await _training.Store.ReadAllAsync("models", "m/1/model.onnx", s_ct));
        using var outputs = session.Run(
        [
            NamedOnnxValue.CreateFromTensor("shop", new DenseTensor<string>(shops, [4])),
            NamedOnnxValue.CreateFromTensor("age", new DenseTensor<double>(Array.ConvertAll(ages, age => age ?? double.NaN), [4])),
            NamedOnnxValue.CreateFromTensor("name", new DenseTensor<string>(Array.ConvertAll(shops, _ => "n"), [4])),
        ]);
        Assert.Equal([3L, 3L, 7L], outputs[0].AsTensor<long>().Take(3));
        Assert.All(said.Index(), p => Assert.Equal(p.Item.Probabilities!["7"], outputs[1].AsTensor<float>()[p.Index, 1], 1e-5));
    }

    [Theory]
    [InlineData("cross-entropy", "cross-entropy")]
    [InlineData("bce", "bce")]
    [InlineData("bce", "cross-entropy")]
    public async Task FineTune_FeaturesAndClassesInAnotherOrder_StartsWithTheSamePredictions(string first, string second)
    {
        _training.Write("d", "select i % 9 as a, 'k' || (i % 40) as b, i as c, if(i % 9 < 4, 'low', 'high') as y from range(120) r(i)");
        await _training.PublishAsync(Of("""["a", "b", "c"]""", """["low", "high"]""", $$""" "loss": "{{first}}" """));

        await _training.PublishAsync(Of("""["c", "A", "b"]""", """["high", "low"]""", $$"""
            "loss": "{{second}}", "model": { "from": "m", "freeze": 2 }, "optimizer": { "type": "sgd", "learningRate": 1e-9 }
            """), "tuned");

        var row = JsonSerializer.SerializeToElement(new { a = 1, b = "k3", c = 50 });
        var service = _training.Get<PredictionService>();
        var before = (await service.PredictAsync("m", 1, row, s_ct)).Predictions[0].Probabilities!["low"];
        Assert.InRange(before, 0.6, 1);
        Assert.Equal(before, (await service.PredictAsync("m", 2, row, s_ct)).Predictions[0].Probabilities!["low"], 1e-4);

        static string Of(string features, string names, string more) => $$"""
            { "kind": "training", "name": "m", "epochs": 1, "options": { "slices": 2 }, {{more}},
              "data": { "dataset": "d", "features": {{features}}, "label": { "column": "y", "names": {{names}} } } }
            """;
    }

    private async Task<ModelVersionView> VersionAsync() => (await _training.Get<ModelStore>().GetAsync("m", s_ct)).Versions[0];

    private Task<Samples> ValidationAsync(TrainingJob job) => _training.Get<SampleStore>().LoadAsync(
        job.Plan, job.Run, new DataShard("all", [.. job.Index.Validation.SelectMany(part => part.Pieces)]), s_ct);

    private static string Spec(string data = "", string more = "", string label = "y") =>
        $$"""{ "kind": "training", "name": "m", "data": { "dataset": "d", "label": "{{label}}"{{data}} }{{more}} }""";
}
