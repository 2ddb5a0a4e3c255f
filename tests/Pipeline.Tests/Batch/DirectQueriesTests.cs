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
    [InlineData("with sales as (from sales where id < 2) select a.id, b.id from sales a join sales b on a.id < b.id", "[[0,1]]")]
    [InlineData("select 42", "[[42]]")]
    [InlineData("select column_name, column_type from (describe sales)", """[["id","BIGINT"],["region","BIGINT"],["day","DATE"]]""")]
    [InlineData("select column_name, min, max from (summarize select id from sales)", """[["id","0","9"]]""")]
    public async Task TryRun_ASmallQuery_HasItsRowsAtOnce(string sql, string rows)
    {
        var result = await RunAsync(sql);
        Assert.Equal(rows, $"[{string.Join(',', result.Rows.Select(r => r.GetRawText()))}]");
        Assert.Equal(result.Rows.Count, result.RowCount);
    }

    [Fact]
    public async Task TryRun_DescribeAlone_HasAllColumns()
    {
        var result = await RunAsync("describe sales");
        Assert.Equal(("column_name", 3), (result.Columns[0].Name, result.RowCount));
    }

    [Fact]
    public async Task TryRun_AQueryThatWritesADataset_IsAJob()
    {
        var spec = JobSpec.Parse("""{ "kind": "batch", "name": "n", "tables": { "sales": "sales" }, "query": "select * from sales", "output": { "dataset": "copy" } }"""u8.ToArray(), null);
        Assert.Null(await _bed.Get<DirectQueries>().TryAnswerAsync(spec, Page, default));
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

        var query = queries.TryAnswerAsync(spec, Page, default);
        while (!queries.Memory.HasWaiters && !query.IsCompleted)
            await Task.Yield();
        if (isFreedInTime)
            large!.Dispose();
        else
            time.Advance(QueryMemory.MaxWait);

        Assert.Equal(isFreedInTime, await query is not null);
        var next = queries.Memory.TryReserveAsync(64 << 20, default);
        Assert.Equal(isFreedInTime, next.IsCompleted);
    }

    [Fact]
    public async Task TryRun_MoreRowsThanAPage_CountsAll()
    {
        var result = await RunAsync("from sales, range(50)");
        Assert.Equal((100, 500), (result.Rows.Count, result.RowCount));
    }

    private static AnswerForm Page => new(null, 100, IsForExcel: false);

    private async Task<JobResult> RunAsync(string sql)
    {
        JsonObject parameters = sql.Contains("$day", StringComparison.Ordinal) ? new() { ["day"] = "2026-12-01" } : [];
        var spec = JobSpec.Parse(await QuerySpec.MakeAsync(sql, "query", parameters, null, default), null);
        return Assert.IsType<RowsAnswer>(await _bed.Get<DirectQueries>().TryAnswerAsync(spec, Page, default)).Rows;
    }
}
