using Pipeline.Storage;

namespace Pipeline.Tests.Batch.Shuffle;

/// <summary>Partitioned datasets that many tasks write: every row once, and nothing left behind.</summary>
public sealed class PartitionedOutputTests : IDisposable
{
    private readonly BatchBed _bed = new();

    public PartitionedOutputTests()
    {
        for (var i = 0; i < 4; i++)
            _bed.Add($"s/{i}.parquet", $"SELECT i::BIGINT AS id, nullif('k' || i % 5, 'k4') AS few, i % 90 AS many, i // 500 AS own FROM range({i} * 500, {i + 1} * 500) r(i)");
    }

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("few", 5)]
    [InlineData("many", 90)]
    [InlineData("own", 4)] // each task has rows of one partition alone
    public async Task Run_ManyTasks_WriteEveryRowOnceIntoAFileForEachPartition(string partitionBy, int partitions)
    {
        var (shape, outcome) = await _bed.RunAsync(Spec(partitionBy));

        Assert.Equal([("scan 1", 4), ("write", 2)], shape.Stages.Select(s => (s.Name, Math.Min(s.Tasks, s.Name == "write" ? 2 : 4))));
        Assert.Equal(2000, outcome.Report.Rows);
        Assert.Equal(
            Enumerable.Range(0, 2000).Select(i => $"{i} {(i % 5 == 4 ? "-" : $"k{i % 5}")} {i % 90}").Order(StringComparer.Ordinal),
            await _bed.ValuesAsync("o", "id || ' ' || coalesce(few, '-') || ' ' || many"));
        Assert.Equal(partitions, (await _bed.Get<DatasetCatalog>().OpenAsync("o", default)).Files.Count);
        Assert.Empty(Shuffles());
    }

    [Fact]
    public async Task Run_EveryTaskTwice_ChangesNothing()
    {
        var (run, shape) = await _bed.RunStagesAsync(Spec("few"));
        await _bed.RunStageAsync(run, shape, 0);
        await _bed.RunStageAsync(run, shape, 1);
        await _bed.Activities.RunFinalTask(run, default);
        await _bed.Activities.RunFinalTask(run, default);

        Assert.Equal(2000, (await _bed.ValuesAsync("o", "id")).Distinct().Count());
        Assert.Equal(2000, (await _bed.ValuesAsync("o", "id")).Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Run_AShuffleObjectIsLost_ItIsMadeAgain(bool isMissing)
    {
        var (run, shape) = await _bed.PlanAsync(Spec("few"));
        await _bed.RunStageAsync(run, shape, 0);
        var lost = Shuffles()[2];
        if (isMissing)
            File.Delete(lost);
        else
            await File.WriteAllTextAsync(lost, "damaged");

        await _bed.RunStageAsync(run, shape, 1);
        Assert.Null((await _bed.Activities.RunFinalTask(run, default)).Report.Error);

        Assert.Equal(2000, (await _bed.ValuesAsync("o", "id")).Count);
    }

    [Fact]
    public async Task Run_FailsAfterFilesWereWritten_LeavesNothing()
    {
        var (run, _) = await _bed.RunStagesAsync(Spec("few"));
        Assert.NotEmpty(Directory.GetFiles(_bed.Folder["datasets", "o"], "*.parquet", SearchOption.AllDirectories));

        await _bed.Activities.RemoveBatchRemains(run, default);

        Assert.False(Directory.Exists(_bed.Folder["datasets", "o"]));
        Assert.Empty(Shuffles());
    }

    private string[] Shuffles() => Directory.Exists(_bed.Folder["jobs", "job"])
        ? [.. Directory.GetFiles(_bed.Folder["jobs", "job"], "*", SearchOption.AllDirectories).Where(f => f.Contains("shuffle", StringComparison.Ordinal)).Order(StringComparer.Ordinal)] : [];

    private static string Spec(string partitionBy) =>
        $$"""{ "kind": "batch", "name": "n", "tables": { "s": "s" }, "query": "select * from s", "output": { "dataset": "o", "partitionBy": ["{{partitionBy}}"] }, "options": { "taskSize": "2KB" } }""";
}
