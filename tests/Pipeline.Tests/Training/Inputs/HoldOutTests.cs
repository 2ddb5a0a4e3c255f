using Pipeline.Tests.Governance;
using Pipeline.Training;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Training;

/// <summary>A reported score is near that of rows which the training never had, or a warning says why it is not.</summary>
[Collection(TorchTests.Name)]
[Trait("Tier", "Full")]
public sealed class HoldOutTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Theory]
    [InlineData("time", "day", "date '2020-01-01' + i::int", "i / 100")]
    [InlineData("group", "person", "'p' || i // 20", "hash(i // 20) % 100 / 10")]
    public async Task RandomSplit_OfRelatedRows_IsWarnedOf_AndTheNamedOptionHoldsThemOut(string by, string column, string key, string level)
    {
        var name = $"by_{by}";
        var rows = $"select {key} as {column}, i * 37 % 101 / 101 as x, x + {level} as y";
        await CliAsync("query", $"create table {name} as {rows} from range(1200) r(i)");
        await CliAsync("query", $"create table new_{name} as {rows} from range(1200, 1600) r(i)");

        var told = await CliAsync("train", name, "--name", name, "--label", "y", "--model", "trees");
        await CliAsync("train", name, "--name", name, "--label", "y", "--model", "trees", $"--validation-{by}", column);
        await CliAsync("evaluate", name, $"new_{name}");

        var versions = (await app.ReadAsync<ModelView>($"models/{name}")).Versions;
        var (heldOut, random) = (versions[0], versions[1]);
        Assert.Contains($"--validation-{by} {column}", told);
        Assert.InRange(random.Metrics["r2"], 0.8, 1);
        double[] onNewRows = [Assert.Single(random.Evaluations!).Metrics["r2"], Assert.Single(random.Scores!).Value, heldOut.Metrics["r2"]];
        Assert.All(onNewRows, score => Assert.InRange(score, -100, 0.1));
    }

    [Theory]
    [InlineData("linear")]
    [InlineData("mlp", "--epochs", "30")]
    public async Task SmallTable_IsCrossValidated_AndEvaluationsFollowTheGrantsOfTheirTestSets(string model, params string[] options)
    {
        const string Rows = "select sin(i) as x, x + hash(i) % 100 / 100 as y";
        await CliAsync("query", $"create table few_{model} as {Rows} from range(150) r(i)");
        await CliAsync("query", $"create table many_{model} as {Rows} from range(150, 3000) r(i); revoke all on many_{model} from public");

        await CliAsync(["train", $"few_{model}", "--name", model, "--label", "y", "--model", model, .. options]);
        await CliAsync("evaluate", model, $"many_{model}");

        var version = (await app.ReadAsync<ModelView>($"models/{model}")).Versions[0];
        var folds = Assert.Single(version.Scores!);
        Assert.Equal(Assert.Single(version.Evaluations!).Metrics["r2"], folds.Value, 0.1);
        Assert.InRange(folds.Spread, 0.001, 0.2);

        await CliAsync("query", $"create table many_{model}_copy as from many_{model}");
        await CliAsync("evaluate", model, $"many_{model}_copy");
        await CliAsync("evaluate", model, $"few_{model}");
        await CliAsync("query", $"drop table many_{model}_copy");
        var shown = await app.SendAsync("reader", $"GET models/{model}", OK);
        Assert.DoesNotContain($"many_{model}", shown);
        Assert.Contains("\"evaluations\":[{", shown);
    }

    [Theory]
    [InlineData("chick", 40, true)]
    [LongData("subject", 9, true)]
    [LongData("industry", 11, true)]
    [LongData("month", 12, false)]
    [LongData("hour", 24, false)]
    public async Task RepeatedMeasurements_OfNumberedSubjects_AreWarnedOf(string column, int values, bool isId)
    {
        var name = $"panel_{column}";
        await CliAsync("query", $"create table {name} as select s as \"{column}\", t as \"time\", hash(s) % 100 + t as y "
            + $"from range({values}) a(s), range(30) b(t)");

        var told = await CliAsync("train", name, "--name", name, "--label", "y", "--model", "trees");

        Assert.Equal(isId, told.Contains($"--validation-group {column}", StringComparison.Ordinal));
    }

    private Task<string> CliAsync(params string[] arguments) => app.CliAsync("operator", arguments);
}
