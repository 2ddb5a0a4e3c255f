using System.Text.Json;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>What a shuffle leaves out: rows without a match, and aggregations that do not reduce.</summary>
public sealed class ShuffleSavingsTests : IDisposable
{
    private const int Files = 4;
    private const int RowsPerFile = 40_000;

    private readonly BatchBed _bed = new(over: inner => StorageClient.Remote(inner));

    public ShuffleSavingsTests()
    {
        for (var i = 0; i < Files; i++)
        {
            _bed.Add($"t/{i}.parquet", "SELECT range AS id, hash(range) % 1000003 AS k, (hash(range, 1) % 50)::INT AS kind,"
                + $" range // 4 AS quad, CASE WHEN range % {RowsPerFile} < 33000 THEN hash(range) END AS late"
                + $" FROM range({i * RowsPerFile}, {(i + 1) * RowsPerFile})");
        }

        _bed.Duck.Run($"CREATE VIEW t AS FROM '{_bed.Folder["datasets", "t"]}/*.parquet'");
    }

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select count(*), sum(a.quad) from t a join t b on a.id = b.k where b.kind = 7")]
    [InlineData("select count(*), sum(a.quad) from t b left join t a on a.id = b.k where b.kind = 7")]
    [InlineData("select count(*), sum(quad) from t where id in (select k from t where kind = 7)")]
    [InlineData("select count(*), sum(quad) from t b where kind = 7 and not exists (from t a where a.id = b.k and a.quad <> b.quad)")]
    public async Task SelectiveJoin_ShufflesFewRowsOfItsLargeSide(string sql)
    {
        await AssertSameAsync(sql, new { shufflePartitions = 3, taskSize = "512KB" });

        Assert.InRange(_bed.Reports.Sum(ran => ran.Report.Rows), 1, Files * RowsPerFile / 8);
    }

    // Both sides shuffle the same columns of t, and one of them needs few of its files, or none.
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("where false")]
    [InlineData("limit 0")]
    [InlineData("order by a.id desc limit 1")]
    public async Task Shuffle_OfAScanThatSkipsFiles_IsNotSharedWithOneThatNeedsThem(string restriction)
    {
        const string Join = "select a.id from t a left join t b on a.id = b.k";

        await AssertSameAsync(
            $"select count(*), sum(id) from (({Join} {restriction}) union all ({Join}))",
            new { shufflePartitions = 3, taskSize = "512KB" });
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("k", true)]
    [InlineData("late", true)]
    [InlineData("quad", false)]
    public async Task PartialAggregation_IsSkipped_IfTheFirstKeysHardlyRepeat(string key, bool isSkipped)
    {
        const string Aggregates = "count(*) c, count(late) filter (kind > 9) f, avg(kind) a, min(id) m, sum(id) filter (kind < 9) s";

        await AssertSameAsync(
            $"select count(*), max(c), bit_xor(hash(g)) from (select {key}, {Aggregates} from t group by 1) g", new { taskSize = "64KB" });

        var emitted = _bed.Reports.Where(ran => ran.Task.Stage == 0).Sum(ran => ran.Report.Rows);
        Assert.Equal(isSkipped, emitted == Files * RowsPerFile);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Scan_OfRemoteFiles_RunsInBundles_ThatFitTheDisk()
    {
        using var bed = new BatchBed(over: inner => StorageClient.Remote(inner), settings: new() { ["PipelineTaskDisk"] = "600KB" });
        for (var i = 0; i < 13; i++) bed.Add($"t/{i:D2}.parquet", $"SELECT hash(range, {i}) AS k FROM range(4000)");
        var (run, shape) = await bed.PlanAsync(
            BedQueries.Spec("t", "select count(k) from t", """, "options": { "taskSize": "40KB", "parallelTasks": 1 }"""));
        var first = new BatchTaskRef(run.JobId, run.Run, 0, 0, 0, shape.Stages[0].Name);
        var plan = await bed.Get<JobPlans>().ReadAsync<BatchPlan>(run, default);
        var bundler = new SplitBundler(bed.Get<BatchInputs>(), bed.Get<PartitionLayouts>());

        var bundles = await bundler.DecideAsync(plan, first, new TaskReport(Rows: 1, Bytes: 100), default);

        Assert.Equal((1, 4), (shape.Stages[0].Probes, bundles));
        for (var i = 0; i <= bundles; i++)
            Assert.InRange((await bed.Activities.RunStageTask(first with { Index = i }, default)).BytesRead, 1, (600 << 10) / 4);
        Assert.Equal("52000", bed.RowsOf(await bed.Activities.RunFinalTask(run, default)));
    }

    private async Task AssertSameAsync(string sql, object options)
    {
        var rows = await _bed.RowsAsync(BedQueries.Spec("t", sql, $", \"options\": {JsonSerializer.Serialize(options)}"));

        Assert.Equal(string.Join('|', _bed.Duck.Rows($"SELECT COLUMNS(*)::VARCHAR FROM ({sql})")[0]), Assert.Single(rows));
    }
}
