using Pipeline.Training;
using static Pipeline.Tests.Training.EstimatorTests;

namespace Pipeline.Tests.Training;

/// <summary>Columns of free text as features.</summary>
[Collection(TorchTests.Name)]
public sealed class TextFeatureTests : IDisposable
{
    private const string Reviews = """
        select if(i % 29 = 0, null, 'order ' || hash(i) % 9973 || ' was ' || ['excellent', 'terrible'][1 + i % 2]) as review,
            'shop ' || i % 3 as shop, i % 2 as y
        from range(200) r(i)
        """;

    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly LocalTraining _training = new();

    public void Dispose() => _training.Dispose();

    // The expected values are from the manual's Python function.
    [Fact]
    public void Hashes_AnyScript_AreThoseOfTheManual()
    {
        var hashes = TextTerms.Hashes(" Größe_2,\tÉTÉ  東京 😀 don't").ToHashSet();

        Assert.Equal((77, 150360312597), (hashes.Count, hashes.Sum(hash => (long)hash)));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("\"linear\"", "", "")]
    [InlineData("""{ "preset": "trees", "rounds": 20 }""", "", "")]
    [InlineData("\"logistic\"", """, "text": ["Review"] """, """, "epochs": 3 """)]
    public async Task Predict_NewSentences_GoesByTheirWordsAsOnnxRuntimeDoes(string model, string data, string more)
    {
        _training.Write("d", Reviews);
        var (job, _) = await _training.PublishAsync(Spec(model, data: data, more: more));
        string?[] reviews = ["It was EXCELLENT", "my parcel was terrible", "", null, "東京"];
        var probe = new ModelProbe(_training, reviews.Select(review => new { review, shop = "shop 1" }));

        var predicted = await probe.PipelineAsync();

        Assert.Equal([1, 0, 0, 1], predicted[..4].Select(probability => Math.Round(probability)));
        ModelProbe.AssertClose(predicted, probe.Onnx());
        Assert.Null(job.Plan.Warnings);
        var card = await File.ReadAllTextAsync(_training.Path("models", "m", "1", "README.md"));
        Assert.Contains("`review` (text), `shop`.", card, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"mlp\"", "", true)]
    [InlineData("\"trees\"", """, "features": [{ "column": "review", "categories": 50 }] """, false)]
    public async Task Start_TextAsACategory_WarnsUnlessTheSpecAsksForIt(string model, string data, bool warns)
    {
        _training.Write("d", Reviews);

        var job = await _training.StartAsync(Spec(model, data: data));

        Assert.Null(job.Spec.Data.Features[0].Text);
        Assert.Equal(warns, job.Plan.Warnings is [var warning] && warning.StartsWith("'review' looks like text", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("two words", 100, 1, true)]
    [InlineData("これはとても良い商品です", 100, 1, true)]
    [InlineData("a frequent message", 2_000, 50, true)]
    [InlineData("New York", 100, 50, false)]
    [InlineData("two words", 20, 1, false)]
    [InlineData("id-", 2_000, 1, false)]
    public void LooksLikeText_NeedsManyStringsOfSeveralWords(string prefix, int distinct, long rowsEach, bool expected) =>
        Assert.Equal(expected, TextColumns.LooksLikeText(Enumerable.Range(0, distinct).ToDictionary(i => $"{prefix}{i}", _ => rowsEach)));

    [Theory]
    [InlineData("reviw", "not one of the features")]
    [InlineData("x", "must be a string")]
    public async Task Plan_TextThatIsNoStringFeature_IsRefused(string name, string expected)
    {
        _training.Write("d", $"select 1 as x, * from ({Reviews})");

        var error = await Assert.ThrowsAsync<SpecException>(() => _training.PlanAsync(Spec("\"mlp\"", data: $", \"text\": [\"{name}\"]")));

        Assert.Contains(expected, Assert.Single(error.Faults).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Load_ASampleOfTextsIsLost_PreparesTheSameAgain()
    {
        _training.Write("d", Reviews);
        var job = await _training.StartAsync(Spec("\"linear\"", data: """, "sample": 0.5 """));
        var before = await _training.SamplesAsync(job, 0);

        await _training.Get<TrainingBlobs>().DeleteAsync(job.Run.Data(0), s_ct);

        Assert.NotEmpty(before.Strings!);
        Assert.Equal(before.Strings, (await _training.SamplesAsync(job, 0)).Strings);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Train_MoreTextsThanCategoriesMayHave_LearnsFromAllOfTheFile()
    {
        _training.Write("d", "select i || [' ox', ' elk', ' yak'][1 + i // 40000] as note, i // 40000 as y from range(120000) r(i)");

        await _training.PublishAsync(Spec("""{ "preset": "trees", "rounds": 2 }"""));

        Assert.Equal(1, (await _training.Get<ModelStore>().GetAsync("m", s_ct)).Versions[0].Metrics["accuracy"]);
    }
}
