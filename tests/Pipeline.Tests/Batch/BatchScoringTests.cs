using Pipeline.Batch;
using Pipeline.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Batch;

/// <summary>Jobs whose result a model scores, task by task. The model says ten times the price.</summary>
public sealed class BatchScoringTests : IDisposable
{
    private readonly FakeScorers _models = new();
    private readonly BatchBed _bed;

    public BatchScoringTests()
    {
        _bed = new BatchBed(_models);
        for (var part = 0; part < 3; part++)
            _bed.Add($"trades/{part}.parquet", $"select i::bigint as id, (i % 7)::double as price, 'p{part}' as part from range({part * 1000}, {(part + 1) * 1000}) r(i)");
    }

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Run_RowsOfSeveralTasks_AreScoredInThem()
    {
        var (shape, outcome) = await _bed.RunAsync(Spec("select id, price from t where id % 2 = 0", """, "score": { "model": "tens", "as": "said" }, "options": { "taskSize": "1KB" } """));

        Assert.Equal(3, Assert.Single(shape.Stages).Tasks);
        Assert.Equal((3, 1), (_models.Calls, outcome.ModelVersion));
        Assert.Equal(["id BIGINT", "price DOUBLE", "said DOUBLE"], outcome.Columns.Select(c => $"{c.Name} {c.Type}"));
        Assert.Equal(_bed.Duck.Rows("select i::bigint, (i % 7)::double, (i % 7 * 10)::double from range(0, 3000, 2) r(i)"), Rows(outcome));
    }

    [Fact]
    public async Task Run_RowsOfTheFinalTask_AreScoredThere()
    {
        var (_, outcome) = await _bed.RunAsync(Spec("select part, max(price) as price from t group by part order by part desc", """, "score": "tens", "options": { "taskSize": "1KB" } """));

        Assert.Equal(1, _models.Calls);
        Assert.Equal([["p2", 6.0, 60.0], ["p1", 6.0, 60.0], ["p0", 6.0, 60.0]], Rows(outcome));
    }

    [Fact]
    public async Task Run_PartitionedByThePrediction_WritesItsFolders()
    {
        await _bed.RunAsync(Spec("select id, price from t", """, "score": "tens", "output": { "dataset": "scored", "partitionBy": ["prediction"] } """));

        Assert.Equal(7, Directory.GetDirectories(_bed.Folder["datasets", "scored"], "prediction=*").Length);
    }

    [Fact]
    public async Task Run_ModelReplacedSinceThePlan_IsRefused()
    {
        var (run, _) = await _bed.PlanAsync(Spec("select id, price from t", """, "score": "tens" """));
        _models.Fingerprint = "b";

        var outcome = await _bed.Activities.RunFinalTask(run, default);

        Assert.Contains("Version 1 of model 'tens' was deleted and replaced after the job was planned",
            outcome.Report.Error!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select id, price from t", "ten", "/score/model", "Did you mean 'tens'?")]
    [InlineData("select id, price as prices from t", "tens", "/score", "needs a column 'price'. Did you mean 'prices'?")]
    public async Task Check_ModelThatIsMissingOrDoesNotFit_IsSaidAtTheField(string query, string model, string pointer, string detail)
    {
        var thrown = await Assert.ThrowsAsync<SpecException>(() => _bed.CheckAsync(Spec(query, $$""", "score": "{{model}}" """)));

        var fault = Assert.Single(thrown.Faults);
        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(detail, fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scoring_ADataset_WritesItsRowsWithPredictionsToAnother()
    {
        var (_, outcome) = await _bed.RunAsync(Scoring("trades", "scored"));

        Assert.Equal(["id", "price", "part", "prediction"], outcome.Columns.Select(c => c.Name));
        Assert.Equal((DatasetFolders.Container, 3000L), (outcome.Container, outcome.Report.Rows));
        Assert.Equal(_bed.Duck.Rows("select i::bigint, (i % 7)::double, 'p' || i // 1000, (i % 7 * 10)::double from range(3000) r(i)"), Rows(outcome));
        Assert.True(File.Exists(_bed.Folder["datasets", "scored", DatasetFolders.SuccessMarker]));
        Assert.False(Directory.Exists(_bed.Folder["results"]));
    }

    [Fact]
    public async Task Scoring_Cancelled_LeavesNothingInTheDataset()
    {
        await _bed.RunStagesAsync(Scoring("trades", "scored"));

        await _bed.CleanUpAsync();

        Assert.False(Directory.Exists(_bed.Folder["datasets", "scored"]));
    }

    [Theory]
    [InlineData("trade", "scored", "tens", "/dataset", "Did you mean 'trades'?")]
    [InlineData("trades", "scored", "ten", "/model", "Did you mean 'tens'?")]
    [InlineData("trades", "trades", "tens", "/output/dataset", "The dataset 'trades' already has data. Choose another name.")]
    [InlineData("trades", "a/b", "tens", "/output/dataset", "'/'")]
    public async Task Scoring_Fault_NamesThePlaceInTheShortForm(string dataset, string output, string model, string pointer, string detail)
    {
        var thrown = await Assert.ThrowsAsync<SpecException>(() => _bed.CheckAsync(Scoring(dataset, output, model)));

        var fault = Assert.Single(thrown.Faults);
        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(detail, fault.Detail, StringComparison.Ordinal);
    }

    private static string Spec(string query, string more) => $$"""{ "kind": "batch", "name": "n", "tables": { "t": "trades" }, "query": "{{query}}" {{more}} }""";

    private static string Scoring(string dataset, string output, string model = "tens") =>
        $$"""{ "kind": "scoring", "name": "n", "model": "{{model}}", "dataset": "{{dataset}}", "output": "{{output}}" }""";

    private List<object?[]> Rows(BatchOutcome outcome) =>
        _bed.Duck.Rows($"select * from read_parquet([{string.Join(", ", outcome.Files.Select(file => $"'{_bed.Folder[outcome.Container!, file]}'"))}])");
}
