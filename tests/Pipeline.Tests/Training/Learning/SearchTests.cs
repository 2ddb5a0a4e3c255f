using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>A search tries combinations of values, leaves the bad ones early, and makes the best one the model.</summary>
[Collection(TorchTests.Name)]
public sealed class SearchTests : IDisposable
{
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly LocalTraining _training = new();

    public void Dispose() => _training.Dispose();

    [Fact]
    public void Read_ListsOfValues_MakeAllCombinations()
    {
        var spec = LocalTraining.Read(MoonSpec.Of(""", "search": { "learningRate": [0.1, 0.01], "optimizer.type": ["sgd", "adamw"], "batchSize": [16, 64] } """).Replace("\"batchSize\": 32, ", "", StringComparison.Ordinal));

        Assert.Equal(8, spec.Trials!.Count);
        Assert.Equal(("sgd", 0.1, 16), Of(spec));
        Assert.Equal(("adamw", 0.01, 64), Of(spec.Trials[^1].Spec));
        Assert.Equal("\"adamw\"", spec.Trials[^1].Values["optimizer.type"]);

        static (string, double, int) Of(TrainingSpec spec) => (spec.Optimizer.Type, spec.Optimizer.LearningRate, spec.BatchSize);
    }

    [Theory]
    [InlineData("""{ "learningRate": [0.1, -1] }""", "/search/learningRate", "-1: Must be between")]
    [InlineData("""{ "learningRate": 0.1 }""", "/search/learningRate", "a list of values")]
    [InlineData("""{ "seed": [1, 2] }""", "/search/seed", "can be searched")]
    [InlineData("""{ "model": ["mlp", "mlpp"] }""", "/search/model", "Did you mean 'mlp'?")]
    [InlineData("""{ }""", "/search", "at least one field")]
    [InlineData("""{ "clipNorm": [1, 2, 3, 4, 5, 6, 7, 8, 9], "learningRate": [1, 2, 3, 4, 5, 6, 7, 8, 9] }""", "/search", "81 combinations; the limit is 64")]
    public void Read_WhatCannotBeSearched_IsNamed(string search, string pointer, string says)
    {
        var fault = Assert.Throws<SpecException>(() => LocalTraining.Read(MoonSpec.Of($""", "search": {search} """))).Faults[0];

        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(says, fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void After_EachEpoch_TheBetterHalfGoesOn()
    {
        var search = TrainingSearch.Of([.. Enumerable.Range(0, 5).Select(_ => Cursor())]);
        var trained = new List<(int Trial, int Epoch)>();

        while (!search.IsOver)
        {
            var at = search.Trials[search.Trial];
            var epoch = (at.Last?.Epoch ?? 0) + 1;
            trained.Add((search.Trial, epoch));
            // The third diverges at once, the second is the best.
            search = search.After(search.Trial == 2
                ? at with { Failed = new JobError("diverges") }
                : at with { Round = epoch, Last = new EpochReport(epoch, 1, Math.Abs(search.Trial - 1) + (1.0 / epoch), new Dictionary<string, double>(), 0, 0, 0, 0, epoch, 0, false) });
        }

        Assert.Equal(1, search.Trial);
        Assert.Equal([(0, 1), (1, 1), (2, 1), (3, 1), (4, 1), (0, 2), (1, 2), (3, 2), (0, 3), (0, 4), (1, 3), (1, 4), (1, 5), (1, 6), (1, 7), (1, 8)], trained);

        static TrainingCursor Cursor() => new(
            "job", "run", new TrainingShape(1, new StrategySpec(), 8, 1, 1, 1, 1, "accuracy", Rounds: 8, RoundsPerEpoch: 1), default, default, 1, 1, 0, null, 0, new RoundReport(), new RoundReport(), 0, 0, null, new Pace());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Publish_TheBestTrial_HasTheTableOfAllAsRows()
    {
        _training.WriteMoons();
        var job = await _training.StartAsync(MoonSpec.Of(""", "search": { "learningRate": [0.05, 0.0001] }, "workers": 1 """, epochs: 1));
        for (var trial = 0; trial < 2; trial++)
        {
            var run = job.Run.Trial(trial);
            Assert.Null((await _training.Activities.StartTraining(run, s_ct)).Error);
            await _training.EpochAsync(await _training.Get<TrainingWorkspace>().OpenAsync(run, s_ct), 1);
        }

        var published = await _training.Activities.PublishModel(new EpochEnd("job", job.Run.Trial(0).Run, 1, job.Index.Rounds, 0, 0, 1, 0), s_ct);

        Assert.Null(published.Error);
        Assert.Equal(["trial", "learningRate", "epochs", "loss", "accuracy", "chosen"], published.Columns.Select(c => c.Name));
        using var session = DuckDbSession.Open();
        var rows = session.Read($"SELECT trial, learningRate, epochs, chosen FROM '{_training.Path("results", published.File)}'", reader =>
        {
            var all = new List<(int, string, int, bool)>();
            while (reader.Read())
                all.Add((reader.GetInt32(0), reader.GetString(1), reader.GetInt32(2), reader.GetBoolean(3)));
            return all;
        });
        Assert.Equal([(1, "0.05", 1, true), (2, "0.0001", 1, false)], rows);
        await _training.Activities.ForgetTraining(job.Run, s_ct);
        await foreach (var left in _training.Store.ListAsync(JobFiles.Container, job.Run.Folder, s_ct))
            Assert.Fail($"{left.Path} is left.");
    }
}
