using System.Text.Json;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Sql;

namespace Pipeline.Tests.Batch;

/// <summary>What the tasks of a job tell their orchestration does not grow with the columns or files of the result.</summary>
public sealed class WideJobTests : IDisposable
{
    private const int Width = 300;

    private readonly BatchBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("{}", 0)]
    [InlineData("""{ "taskSize": 1024 }""", 2)]
    public async Task Run_WideResult_PassesItsColumnsByReference(string options, int tasks)
    {
        AddWideTable();

        var (shape, outcome) = await _bed.RunAsync(Spec("from t", options));

        Assert.Equal(tasks, shape.Stages.Sum(s => s.Tasks));
        Assert.InRange(JsonSerializer.SerializeToUtf8Bytes(outcome).Length, 0, 1_000);
        var output = new JobOutput(outcome.Columns, outcome.Container!, outcome.Files, 1, 2, 0, new Dictionary<string, long>());
        var job = new JobView("job", "batch", "n", JobStatus.Completed, default, default, null, output, null);
        var shown = await ResultSchemas.RestoreAsync(_bed.Get<IObjectStore>(), job, default);
        var result = await _bed.Get<JobResultReader>().ReadAsync(shown.Output!, 10, default);
        Assert.Equal(Enumerable.Range(0, Width).Select(i => new ResultColumn($"column_{i}", "INTEGER")), result.Columns);
        Assert.Equal([Width - 1, Width], result.Rows.Select(row => row[Width - 1].GetInt32()));

        var lost = await Assert.ThrowsAsync<StorageException>(() => _bed.Get<JobResultReader>().ReadAsync(output, 10, default));
        Assert.Contains("Submit the job again", lost.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_ResultOfManyFiles_ListsTheFirstAndCountsAll()
    {
        _bed.Add("t/0.parquet", "SELECT hash(range) AS id FROM range(200)");
        for (var i = 1; i <= BatchOutcome.MaxFiles; i++)
            File.Copy(_bed.Folder["datasets", "t/0.parquet"], _bed.Folder["datasets", $"t/{i}.parquet"]);
        var (run, shape) = await _bed.PlanAsync(Spec("from t", """{ "taskSize": 1024 }"""));
        var plan = await _bed.Get<JobPlans>().ReadAsync<BatchPlan>(run, default);
        Directory.CreateDirectory(_bed.Folder["results", BatchFiles.Parts(run)]);
        for (var i = 0; i < shape.Stages[0].Tasks; i++)
            File.Copy(_bed.Folder["datasets", "t/0.parquet"], _bed.Folder["results", plan.Part(run, i)]);

        var outcome = await _bed.Activities.RunFinalTask(run, default);

        Assert.Equal((100, 101, 101 * 200), (outcome.Files.Count, outcome.FileCount, outcome.Report.Rows));
    }

    [Fact]
    public async Task Run_ErrorThatQuotesALongValue_IsTruncatedByTheTask()
    {
        _bed.Add("t/0.parquet", "SELECT repeat('x', 90000) AS text");
        var (run, _) = await _bed.PlanAsync(Spec("select cast(text as integer) from t", "{}"));

        var error = (await _bed.Activities.RunFinalTask(run, default)).Report.Error!;

        Assert.Contains("Could not convert", error.Message, StringComparison.Ordinal);
        Assert.InRange(error.Message.Length, 0, 5_000);
    }

    [Fact]
    public async Task Plan_AllColumnsOfAWideTable_ReadsTheirListAFewTimes()
    {
        AddWideTable();
        var datasets = _bed.Get<DatasetCatalog>();
        var table = new OpenTable(datasets, await datasets.FindAsync("t", default), "t");
        var columns = new CountingList<string>(table.Schema.Columns.Select(c => c.Name));

        var sizes = await new TableMeter([table], BatchOptions.Default).MeasureAsync([new TableRead("t", columns, null)], default);

        Assert.Equal(sizes.Of("t").Bytes, sizes.Of("t").Columns.Values.Sum());
        Assert.InRange(columns.Passes, 1, 6);
    }

    private void AddWideTable()
    {
        foreach (var file in new[] { 0, 1 })
        {
            var items = Enumerable.Range(0, Width).Select(i => $"{i + file} AS column_{i}");
            _bed.Add($"t/{file}.parquet", $"SELECT {string.Join(", ", items)}");
        }
    }

    private static string Spec(string query, string options) =>
        $$"""{ "kind": "batch", "name": "n", "tables": { "t": "t" }, "query": "{{query}}", "options": {{options}} }""";
}
