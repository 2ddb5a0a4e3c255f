using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>CLUSTER BY and OPTIMIZE: what they make of a table's files, and what they reject.</summary>
public sealed class ClusteringTests : IDisposable
{
    private const int Rows = 60_000;
    private const string Checksum = "select count(*), sum(hash(id, v) % 1000003)::bigint from t";

    private readonly GrowingDataset _t = new() { TargetBytes = 64 << 10 };

    private BatchBed Bed => _t.Bed;

    public void Dispose() => _t.Dispose();

    [Fact]
    public async Task Optimize_RowsInRandomOrder_QueriesAndMergesTouchOneFile()
    {
        await CreateAsync();
        var before = await Bed.SqlAsync(Checksum);

        Assert.Matches(@"^\d+,1,1$", await Bed.SqlAsync("optimize t"));

        var ranges = await RangesAsync();
        Assert.InRange(ranges.Count, 7, 20);
        Assert.All(ranges.Zip(ranges.Skip(1)), pair => Assert.Equal(pair.First.Max + 1, pair.Second.Min));
        Assert.All(ranges, range => Assert.InRange(range.Max - range.Min, 0, 2 * Rows / ranges.Count));
        Assert.Equal(before, await Bed.SqlAsync(Checksum));
        Assert.Empty(await _t.LeftoversAsync());
        var point = await Bed.BeginAsync("from t where id = 31000");
        Assert.Single((await Bed.Get<JobPlans>().ReadAsync<Pipeline.Batch.BatchPlan>(point, default)).Tables[0].Files);
        await Bed.SqlAsync("merge into t using (from range(10) r(id)) s using (id) when matched then update set v = 0");
        Assert.Single((await _t.TableAsync()).Files.Keys, key => !key.Path.StartsWith("compacted~", StringComparison.Ordinal));
        Assert.Equal("0,0,2", await Bed.SqlAsync("optimize t"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Optimize_AfterSmallInserts_LeavesTheLargeSortAloneUnlessFull()
    {
        await CreateAsync();
        await Bed.SqlAsync("optimize t");
        var files = (await RangesAsync()).Count;

        await Bed.SqlAsync("insert into t values (5, 1), (50000, 2)");
        Assert.Equal("1,1,3", await Bed.SqlAsync("optimize t"));
        await Bed.SqlAsync("insert into t values (7, 1)");
        Assert.Equal("1,2,5", await Bed.SqlAsync("optimize t"));

        Assert.Matches($@"^\d+,{files + 1},6$", await Bed.SqlAsync("optimize t full"));
    }

    [Fact]
    public async Task Optimize_WithoutClustering_ConcatenatesSmallFiles()
    {
        await _t.UploadAsync([("a.csv", "id\n2\n"), ("b.csv", "id\n1\n")]);

        Assert.Equal("1,2,1", await Bed.SqlAsync("optimize t"));

        Assert.Equal("1,b.csv 2,a.csv", await Bed.SqlAsync("select id, input_file_name() from t"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Optimize_KilledAtAnyWrite_IsRetriedWithTheSameRows()
    {
        await _t.UploadAsync([("a.csv", "id,v\n2,1\n3,1\n"), ("b.csv", "id,v\n1,2\n")]);
        await Bed.SqlAsync("alter table t cluster by (id)");
        for (var step = 1; step <= 12; step++)
        {
            Assert.Matches(@"^1,\d,\d+$", await Bed.EndDespiteCrashAsync(await Bed.BeginAsync("optimize t full"), _t.Store, step));

            Assert.Equal("1,b.csv 2,a.csv 3,a.csv", await Bed.SqlAsync("select id, input_file_name() from t"));
            Assert.Empty(await _t.LeftoversAsync());
        }
    }

    [Fact]
    public async Task Optimize_OvertakenByADelete_FailsAndLeavesNothing()
    {
        await CreateAsync();
        var run = await Bed.BeginAsync("optimize t");
        Assert.Null(await Bed.WriteFilesAsync(run));
        await Bed.SqlAsync("delete from t where id > 9");

        Assert.StartsWith("Write conflict", await _t.EndJobAsync(run), StringComparison.Ordinal);

        await Bed.Activities.RemoveBatchRemains(run, default);
        Assert.Equal("10", await Bed.SqlAsync("select count(*) from t"));
        Assert.Empty(await _t.LeftoversAsync());
    }

    [Theory]
    [InlineData("optimize t")]
    [InlineData("update t set v = 0 where id < 5")]
    [InlineData("create or replace table t as select 1 as id, 2 as v")]
    public async Task Cancel_JustBeforeTheCommit_KeepsItFromAddingTheDeletedFiles(string sql)
    {
        await CreateAsync();
        var (before, run, isCancelled) = (await Bed.SqlAsync(Checksum), await Bed.BeginAsync(sql), false);
        _t.Store.Before = async call =>
        {
            if (isCancelled || call.Method != "PUT" || !DeltaPath.IsOfLog(call.Path)) return;
            isCancelled = true;
            await Bed.CleanUpAsync(run.JobId);
        };

        await Record.ExceptionAsync(() => Bed.EndAsync(run));

        Assert.True(isCancelled);
        Assert.Equal(before, await Bed.SqlAsync(Checksum));
        Assert.Empty(await _t.LeftoversAsync());
    }

    [Theory]
    [InlineData("alter table t cluster by (V, id)", "t", "v id")]
    [InlineData("alter table t cluster by (v)", "t", "v")]
    [InlineData("alter table t cluster by none", "t", "")]
    [InlineData("alter table t rename to u", "u", "id")]
    [InlineData("alter table t alter column id type bigint", "t", "id")]
    [InlineData("create or replace table t as from t", "t", "")]
    public async Task Columns_AfterAStatement_AreDescribed(string sql, string dataset, string expected)
    {
        await Bed.SqlAsync("create table t (id int, v int) cluster by (id)");

        await Bed.SqlAsync(sql);

        Assert.Equal(expected, string.Join(' ', (await Bed.Get<DatasetCatalog>().DescribeAsync(dataset, default)).ClusterColumns ?? []));
    }

    [Theory]
    [InlineData("alter table t cluster by (ids)", "no column 'ids'. Did you mean 'id'?")]
    [InlineData("alter table t cluster by (id, ID)", "named twice")]
    [InlineData("alter table t cluster by (p)", "partitioned by 'p' already")]
    [InlineData("alter table t cluster by (tags)", "no statistics")]
    [InlineData("alter table t drop column id", "clustered by it")]
    [InlineData("alter table t rename column id to key", "clustered by it")]
    [InlineData("create table u cluster by (b) as select 1 as a", "no column 'b'")]
    [InlineData("optimize t zorder by (id)", "CLUSTER BY")]
    [InlineData("optimize t where p = 1", "Remove WHERE")]
    [InlineData("optimize missing", "no dataset 'missing'")]
    public async Task Statement_ThatCannotWork_IsRejectedWithTheCause(string sql, string cause)
    {
        await Bed.SqlAsync("create table t (id int, tags text[], p int) partitioned by (p) cluster by (id)");

        Assert.Contains(cause, await Bed.RefusedAsync(sql), StringComparison.Ordinal);
    }

    private Task<string> CreateAsync() =>
        Bed.SqlAsync($"create table t cluster by (id) as select range as id, range % 97 as v from range({Rows}) order by hash(id)");

    private async Task<List<(long Min, long Max)>> RangesAsync() =>
    [
        .. (await _t.TableAsync()).Files.Values.Select(file => JsonElement.Parse(file.Stats!))
            .Select(stats => (IdOf(stats, "minValues"), IdOf(stats, "maxValues"))).Order(),
    ];

    private static long IdOf(JsonElement stats, string bound) => stats.GetProperty(bound).GetProperty("id").GetInt64();
}
