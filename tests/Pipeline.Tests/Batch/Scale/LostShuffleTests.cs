using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>Shuffle output that is lost after some tasks have read it.</summary>
public sealed class LostShuffleTests : IDisposable
{
    private readonly BatchBed _bed = new(over: inner => StorageClient.Remote(inner));

    public LostShuffleTests()
    {
        for (var i = 0; i < 6; i++)
            _bed.Add($"t/{i}.parquet", $"SELECT range AS id, md5(range::text) AS note FROM range({i} * 2000, {i + 1} * 2000)");
    }

    public void Dispose() => _bed.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task BothLevels_AreRecomputed()
    {
        _bed.Get<BatchPlanner>().MaxDirectPartitions = 2;
        var (run, shape) = await _bed.PlanAsync(Spec("select distinct note from t"));
        await _bed.RunStageAsync(run, shape, 0);
        var tasks = await BatchBed.LayOutAsync(_bed.Activities, new BatchTaskRef(run.JobId, run.Run, 1, 0, 0, "reduce 2"), _bed.Reports);
        Assert.Contains(_bed.Reports, ran => ran.Task.IsRelay);

        var rows = 0L;
        for (var task = 0; task < tasks; task++)
        {
            if (task == 1) Directory.Delete(_bed.Folder[JobFiles.Container, BatchFiles.Shuffles(run)], recursive: true);
            rows += (await _bed.Activities.RunStageTask(new BatchTaskRef(run.JobId, run.Run, 1, 0, task, "reduce 2"), default)).Rows;
        }

        Assert.True(tasks > 2);
        Assert.Equal(12_000, rows);
    }

    [Fact]
    public async Task RandomValues_FailTheJob_BecauseOtherRowsWouldComeBack()
    {
        var (run, shape) = await _bed.PlanAsync(Spec("select distinct note, random() from t"));
        await _bed.RunStageAsync(run, shape, 0);
        var reduce = new BatchTaskRef(run.JobId, run.Run, 1, 0, 0, "reduce 2");
        await BatchBed.LayOutAsync(_bed.Activities, reduce, _bed.Reports);
        File.Delete(_bed.Folder[JobFiles.Container, BatchFiles.Shuffle(reduce with { Stage = 0 })]);

        var report = await _bed.Activities.RunStageTask(reduce, default);

        Assert.Contains("It has random values, so it cannot be recomputed", report.Error!.Message, StringComparison.Ordinal);
    }

    private static string Spec(string query) => BedQueries.Spec("t", query, """, "options": { "taskSize": "48KB" }""");
}
