using Pipeline.Embedded.Cli;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Training;

namespace Pipeline.Tests.Cli;

/// <summary>From a file to predictions: <c>train</c>, <c>predict</c> and <c>models</c> on an app in this process.</summary>
[Collection(TorchTests.Name)]
[Trait("Tier", "Full")]
public sealed class ModelVerbTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task TrainAndPredict_AFile_GiveAModelThatIsListedPromotedAndDeleted()
    {
        string[] decks = ["1", "2", "top"];
        var rows = Enumerable.Range(0, 120).Select(i => $"{i},{decks[i % 3]},{(i % 7 == 0 ? "" : 20 + (i % 11))},{(i % 3 == 0 ? 1 : 0)}");
        await File.WriteAllLinesAsync(_folder["passengers.csv"], rows.Prepend("id,deck,age,survived"));
        // Here the decks look like numbers, and nothing tells that the ages are.
        await File.WriteAllTextAsync(_folder["new.csv"], "age,deck\n,1\n,2\n");

        var trained = await RunAsync(
            0, "train", "passengers.csv", "--label", "survived", "--exclude", "id", "--epochs", "5", "--output", "csv");
        await RunAsync(0, "predict", "passengers", "new.csv", "--save", "scored.csv");

        Assert.Matches(@"passengers,1,false,[^,]+,accuracy,1,0\.666", trained.Out);
        Assert.Matches(@"age,deck,prediction,probability\s+,1,1,[\d.]+\s+,2,0,[\d.]+", await File.ReadAllTextAsync(_folder["scored.csv"]));
        await File.WriteAllTextAsync(_folder["old.csv"], "age,deck\n25,1\n90,2\n");
        Assert.Contains(
            "Warning: 1 of 2 rows had", (await RunAsync(0, "predict", "passengers", "old.csv")).Error, StringComparison.Ordinal);
        var evaluated = await RunAsync(0, "evaluate", "passengers", "passengers.csv", "--metric", "accuracy", "-o", "csv");
        Assert.Matches(@"^model,accuracy,.*\s+passengers/1,1\b.*\s+baseline,0\.666667,", evaluated.Out);
        Assert.Contains("was trained on this dataset", evaluated.Error, StringComparison.Ordinal);
        var explained = await RunAsync(0, "predict", "passengers", "new.csv", "--explain", "--probability-of", "1", "-o", "csv");
        Assert.Matches(@"probability_1,explanation\s+,1,1,.*deck \+0\..*\s+,2,0,.*deck -0\.", explained.Out);
        await RunAsync(0, "models", "promote", "passengers/1");
        Assert.Matches(@"passengers .* promoted: 1 .* accuracy 100\.00 % \(baseline 66\.67 %\)", (await RunAsync(0, "models")).Out);
        await RunAsync(ExitCode.NotFound, "predict", "passengers/2", "new.csv");
        await RunAsync(0, "models", "delete", "passengers");
        await RunAsync(ExitCode.NotFound, "models", "passengers");
    }

    [Fact]
    public async Task Train_Best_ShowsTheCandidatesAndScoresWithTheWinner()
    {
        // No linear model fits: the label is whether exactly one of two conditions holds.
        var rows = Enumerable.Range(0, 300)
            .Select(i => $"parcel {i} is {(i % 3 == 0 ? "late" : "fine")},{i % 7},{(i % 3 == 0) ^ (i % 7 == 3)}");
        await File.WriteAllLinesAsync(_folder["notes.csv"], rows.Prepend("note,day,odd"));
        await File.WriteAllTextAsync(_folder["new.csv"], "note,day\nit is late,1\nit is late,3\nit is fine,1\n");

        var trained = await RunAsync(0, "train", "notes.csv", "--label", "odd", "--model", "best", "--epochs", "1", "--rounds", "80");
        var scored = await RunAsync(0, "predict", "notes", "new.csv", "--output", "csv");

        Assert.Matches(@"(?s)linear .*trees \(kept\) .*mlp .*Used as text: note.*in 80 rounds", trained.Error);
        Assert.Matches("(?s)late,1,true.*late,3,false.*fine,1,false", scored.Out);
        var unknown = await RunAsync(ExitCode.Usage, "train", "notes.csv", "--label", "odd", "--model", "xgboost");
        Assert.Contains("Use 'trees'", unknown.Error, StringComparison.Ordinal);
    }

    private async Task<CliRun> RunAsync(int exitCode, params string[] args)
    {
        var run = await CliRun.OfAsync(environment => environment with { WorkingFolder = _folder.Path }, args);
        Assert.True(run.ExitCode == exitCode, run.Error);
        return run;
    }
}
