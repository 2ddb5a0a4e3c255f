using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Batch;
using Pipeline.Jobs;

namespace Pipeline.Tests.Batch;

public sealed class DirectQueriesTests : IDisposable
{
    private readonly BatchBed _bed = new();

    public DirectQueriesTests() => _bed.Add("sales/a.parquet", "SELECT range AS id, range % 3 AS region, DATE '2026-12-01' + CAST(range % 2 AS INTEGER) AS day FROM range(10)");

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("select count(*) from sales", "[[10]]")]
    [InlineData("select region, count(*) from sales where day = $day group by all order by region;", "[[0,2],[1,1],[2,2]]")]
    [InlineData("select 42", "[[42]]")]
    [InlineData("select column_name, column_type from (describe sales)", """[["id","BIGINT"],["region","BIGINT"],["day","DATE"]]""")]
    [InlineData("select column_name, min, max from (summarize select id from sales)", """[["id","0","9"]]""")]
    public async Task TryRun_ASmallQuery_HasItsRowsAtOnce(string sql, string rows)
    {
        var (table, _, count) = (await RunAsync(sql))!.Value;
        using (table)
        {
            var read = await table.ReadAsync(0, 100, default);
            Assert.Equal(rows, $"[{string.Join(',', read.Select(r => r.GetRawText()))}]");
            Assert.Equal(read.Count, count);
        }
    }

    [Fact]
    public async Task TryRun_DescribeAlone_HasAllColumns()
    {
        var (table, columns, count) = (await RunAsync("describe sales"))!.Value;
        table.Dispose();
        Assert.Equal(("column_name", 3), (columns[0].Name, count));
    }

    [Fact]
    public async Task TryRun_AQueryThatWritesADataset_IsAJob()
    {
        var spec = JobSpec.Parse("""{ "kind": "batch", "name": "n", "tables": { "sales": "sales" }, "query": "select * from sales", "output": { "dataset": "copy" } }"""u8.ToArray(), null);
        Assert.Null(await _bed.Get<DirectQueries>().TryRunAsync(spec, default));
    }

    [Theory]
    [InlineData("select cast('x' || region as integer) from sales", "Could not convert string 'x")]
    [InlineData("select regoin from sales", "regoin")]
    [InlineData("select * from saels", "There is no dataset 'saels'")]
    public async Task TryRun_AFault_IsTheQuerysOwn(string sql, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<SpecException>(() => RunAsync(sql))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Reserve_LargeQueriesAtOnce_StayWithinTheLimitAndLeaveRoomForSmallOnes()
    {
        var time = new FakeTimeProvider();
        using var memory = new QueryMemory(1L << 30, time);

        var large = Enumerable.Range(0, 6).Select(_ => memory.TryReserveAsync(56 << 20, default)).ToList();
        using var small = await memory.TryReserveAsync(1 << 20, default);
        time.Advance(QueryMemory.MaxWait);

        Assert.Equal([768L << 20], (await Task.WhenAll(large)).OfType<QueryMemory.Reservation>().Select(r => r.Bytes));
        Assert.Equal((128L << 20, 48L << 20), (small!.Bytes, small.ShareOf(384 << 20)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TryRun_OtherQueriesUseAllMemory_WaitsBrieflyAndThenBecomesAJob(bool isFreedInTime)
    {
        var time = new FakeTimeProvider();
        using var queries = new DirectQueries(_bed.Get<BatchPlanner>(), _bed.Get<BatchInputs>(), time) { Memory = new(1L << 30, time) };
        using var large = await queries.Memory.TryReserveAsync(0, default);
        using var rest = await queries.Memory.TryReserveAsync((256 << 20) / 12, default);
        var spec = JobSpec.Parse(await QuerySpec.MakeAsync("select count(*) from sales", "query", [], null, default), null);

        var query = queries.TryRunAsync(spec, default);
        while (!queries.Memory.HasWaiters && !query.IsCompleted)
            await Task.Yield();
        if (isFreedInTime)
            large!.Dispose();
        else
            time.Advance(QueryMemory.MaxWait);

        using var table = (await query)?.Table;
        Assert.Equal(isFreedInTime, table is not null);
        var next = queries.Memory.TryReserveAsync(64 << 20, default);
        Assert.Equal(isFreedInTime, next.IsCompleted);
    }

    private async Task<(OpenResult Table, IReadOnlyList<ResultColumn> Columns, long Rows)?> RunAsync(string sql)
    {
        JsonObject parameters = sql.Contains("$day", StringComparison.Ordinal) ? new() { ["day"] = "2026-12-01" } : [];
        return await _bed.Get<DirectQueries>().TryRunAsync(JobSpec.Parse(await QuerySpec.MakeAsync(sql, "query", parameters, null, default), null), default);
    }
}
