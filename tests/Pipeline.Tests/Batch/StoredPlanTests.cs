using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Batch;

/// <summary>Jobs that an earlier release planned finish on today's activities, without today's planner.</summary>
public sealed class StoredPlanTests : IDisposable
{
    // The stored plans name these files and their row counts.
    private static readonly (string Name, int Files, int RowsPerFile, string Columns)[] s_tables =
    [
        ("sales", 10, 800, """
            i AS id, i * 7 % 7300 AS customer, i % 300 AS product, i % 4 AS region, (i % 97 * 1.25)::DECIMAL(9, 2) AS amount,
            sha256('s' || i) AS note
            """),
        ("customers", 4, 1800, "i AS id, i % 50 AS segment, sha256('c' || i) AS name"),
        ("products", 3, 100, "i AS id, sha256('p' || i) AS title"),
    ];

    private readonly BatchBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("aggregate-with-merges")]
    [InlineData("scalar-subquery")]
    [InlineData("join-and-group")]
    [InlineData("joins-on-two-keys")]
    [InlineData("many-groups")]
    public async Task Run_StoredPlan_ReturnsDuckDbsRows(string job)
    {
        var result = await RunAsync(job);

        Assert.Equal(Sorted(Query(job)), Sorted(result));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("adaptive-join-broadcast", 1)]
    [InlineData("adaptive-join-shuffled", 10)]
    public async Task Run_StoredAdaptiveJoin_ShufflesTheLargestTableOnlyIfTheOtherIsLarge(string job, int tasksOfSecondStage)
    {
        var result = await RunAsync(job);

        Assert.Equal(Sorted(Query(job)), Sorted(result));
        Assert.Equal(tasksOfSecondStage, _bed.Reports.Count(report => report.Task.Stage == 1));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Run_StoredRangeSort_ReturnsRowsInOrder()
    {
        var result = await RunAsync("range-sort");

        Assert.Equal(Rows(Query("range-sort")), Rows(result));
    }

    [Fact]
    public async Task Run_StoredPartitionedOutput_CommitsThePartitionedDataset()
    {
        const string Row = "concat_ws('|', id, note, region)";

        await RunAsync("partitioned-output");

        Assert.Equal(Sorted($"SELECT {Row} FROM ({Query("partitioned-output")})"), await _bed.ValuesAsync("by-region", Row));
        Assert.Equal(["region"], (await _bed.Get<DatasetCatalog>().OpenAsync("by-region", default)).PartitionColumns);
    }

    private static string Fixture(string job, string file) => Repository.Read($"tests/Pipeline.Tests/Batch/StoredPlans/{job}/{file}");

    private static string Query(string job) => (string)JsonNode.Parse(Fixture(job, "spec.json"))!["query"]!;

    // Returns a query over the result's files.
    private async Task<string> RunAsync(string job)
    {
        var run = new JobRun(job, "0123456789ab");
        WriteTables();
        await StoreAsync(JobFiles.Spec(job), Fixture(job, "spec.json"));
        await StoreAsync($"{run.Folder}plan.json", await WithCurrentETagsAsync(Fixture(job, "plan.json")));
        var shape = JsonSerializer.Deserialize<BatchShape>(Fixture(job, "shape.json"))!;

        for (var stage = 0; stage < shape.Stages.Count; stage++)
            await _bed.RunStageAsync(run, shape, stage);
        var outcome = await _bed.Activities.RunFinalTask(run, default);

        Assert.Null(outcome.Report.Error);
        var files = outcome.Files.Select(file => $"'{_bed.Folder[outcome.Container ?? JobFiles.Results, file]}'");
        return $"FROM read_parquet([{string.Join(", ", files)}])";
    }

    private void WriteTables()
    {
        foreach (var (name, files, rows, columns) in s_tables)
        {
            for (var i = 0; i < files; i++)
                _bed.Add($"{name}/{i}.parquet", $"SELECT {columns} FROM range({i * rows}, {(i + 1) * rows}) r(i)");
            _bed.Duck.Run($"CREATE VIEW {name} AS FROM '{_bed.Folder["datasets", name]}/*.parquet'");
        }
    }

    // A plan pins each input file by its ETag, which depends on when the file was written.
    private async Task<string> WithCurrentETagsAsync(string plan)
    {
        foreach (var file in JsonNode.Parse(plan)!["tables"]!.AsArray().SelectMany(table => table!["files"]!.AsArray()))
        {
            var current = await _bed.Get<IObjectStore>().FindAsync(DatasetFolders.Container, (string)file!["path"]!, default);
            plan = plan.Replace(file["eTag"]!.ToJsonString(), JsonSerializer.Serialize(current!.ETag), StringComparison.Ordinal);
        }

        return plan;
    }

    private async Task StoreAsync(string path, string json)
    {
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(json));
        await _bed.Get<IObjectStore>().WriteAsync(JobFiles.Container, path, content, WriteCondition.None, default);
    }

    private List<string?> Rows(string query)
    {
        var rows = _bed.Duck.Rows($"SELECT COLUMNS(*)::VARCHAR FROM ({query})");
        Assert.NotEmpty(rows);
        return [.. rows.Select(row => string.Join('|', row))];
    }

    private List<string?> Sorted(string query) => [.. Rows(query).Order(StringComparer.Ordinal)];
}
