using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>A table of many files is planned from its log and a sample of its footers, over a store that tasks fetch from.</summary>
[Trait("Tier", "Full")]
public sealed class ManyFilesTests : IDisposable
{
    private const int Files = 1_200;
    private const int RowsOfFile = 4 * 2_048;

    private readonly BatchBed _bed;
    private readonly HashSet<string> _read = [];

    public ManyFilesTests() => _bed = new BatchBed(
        over: inner => StorageClient.Remote(new StorageClient(inner) { Before = RecordAsync }),
        settings: new() { ["PipelineTaskDisk"] = "8MB" });

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Plan_OfManyFiles_ReadsASampleOfFooters_AndItsTasksReadEachMatchingRowOnce()
    {
        AddTable();
        var spec = BedQueries.Spec("t", "select count(*), sum(id), max(f) from t where f % 100 < 90 and id >= 7000", Options("1MB"));

        var (_, shape) = await _bed.PlanAsync(spec, "planned");

        Assert.InRange(_read.Count(path => path.EndsWith(".parquet", StringComparison.Ordinal)), 1, 33);
        Assert.InRange(shape.Stages[0].Tasks, 10, 100);
        const long Matching = Files * 9 / 10;
        Assert.Equal([$"{Matching * 1_192}|{Matching * Enumerable.Range(7_000, 1_192).Sum()}|1189"], await _bed.RowsAsync(spec));
        Assert.Equal(Matching * 2_048, _bed.Reports.Where(task => task.Task.Level == 0).Sum(task => task.Report.RowsRead));
    }

    [Fact]
    public async Task Task_OfALargePlan_ReadsItsOutlineAndOnePage()
    {
        AddTable();
        var (run, shape) = await _bed.PlanAsync(BedQueries.Spec("t", "select sum(id) from t", Options("16KB")));
        Assert.True(shape.Stages[0] is { ReadsOutline: true, Tasks: > 1_200 });
        var other = ActivatorUtilities.CreateInstance<BatchActivities>(
            _bed.Services, new JobPlans(_bed.Get<IObjectStore>()));
        _read.Clear();

        var report = await other.RunStageTask(new BatchTaskRef(run.JobId, run.Run, 0, 0, 700, "scan 1") { ReadsOutline = true }, default);

        Assert.InRange(report.RowsRead, 2_048, RowsOfFile);
        Assert.Contains($"{run.Folder}outline.json", _read);
        Assert.DoesNotContain($"{run.Folder}plan.json", _read);
        Assert.True(Size("outline.json") + Size("outline-0-10.json") < Size("plan.json") / 5);

        long Size(string name) => new FileInfo(_bed.Folder[JobFiles.Container, run.Folder + name]).Length;
    }

    [Theory]
    [InlineData("select * from t using sample 5 rows (reservoir, 1)", "1MB", "because it samples rows")]
    [InlineData("select avg(id) over (order by f rows 5 preceding) from t", "1MB", "because a window function needs all rows")]
    [InlineData("select sum(id) from t", "20MB", "Lower taskSize")]
    public async Task Job_WhoseTaskWouldOverflowItsDisk_IsRejectedBeforeItReads(string query, string taskSize, string reason)
    {
        AddTable();

        var fault = await _bed.FaultAsync(BedQueries.Spec("t", query, Options(taskSize)));

        Assert.Contains("An instance has 8.0 MB of disk", fault.Detail, StringComparison.Ordinal);
        Assert.Contains(reason, fault.Detail, StringComparison.Ordinal);
    }

    private static string Options(string taskSize) => $$""", "options": { "taskSize": "{{taskSize}}" }""";

    private Task RecordAsync(StorageRequest call)
    {
        lock (_read)
        {
            if (call.Method == "GET") _read.Add(call.Path);
        }

        return Task.CompletedTask;
    }

    // Each partition has a copy of one file with four row groups. The log has no bounds.
    private void AddTable()
    {
        var one = _bed.Folder["one.parquet"];
        _bed.Duck.Rows($"COPY (SELECT range AS id FROM range({RowsOfFile})) TO '{one}' (ROW_GROUP_SIZE 2048)");
        object[] fields = [Field("id"), Field("f")];
        var schemaString = JsonSerializer.Serialize(new { type = "struct", fields });
        List<object> log =
        [
            new { protocol = new { minReaderVersion = 1, minWriterVersion = 2 } },
            new
            {
                metaData = new
                {
                    id = "t",
                    format = new { provider = "parquet" },
                    schemaString,
                    partitionColumns = (string[])["f"],
                    configuration = new { },
                },
            },
        ];
        for (var f = 0; f < Files; f++)
        {
            var path = $"f={f}/part-{Guid.NewGuid()}.parquet";
            Directory.CreateDirectory(_bed.Folder["datasets", "t", $"f={f}"]);
            File.Copy(one, _bed.Folder["datasets", "t", path]);
            var (size, stats) = (new FileInfo(one).Length, $$"""{"numRecords":{{RowsOfFile}}}""");
            log.Add(new { add = new { path, partitionValues = new { f = $"{f}" }, size, modificationTime = 1, dataChange = true, stats } });
        }

        Directory.CreateDirectory(_bed.Folder["datasets", "t", DeltaPath.Log]);
        File.WriteAllBytes(
            _bed.Folder["datasets", DeltaPath.Commit("t", 0)],
            Encoding.UTF8.GetBytes(string.Join('\n', log.Select(action => JsonSerializer.Serialize(action)))));

        static object Field(string name) => new { name, type = "long", nullable = true, metadata = new { } };
    }
}
