using System.Net;
using Pipeline.Client;
using Pipeline.EndToEnd.Api;
using Pipeline.EndToEnd.Documentation;
using Pipeline.Jobs;
using Pipeline.Streams;

namespace Pipeline.EndToEnd.Client;

/// <summary>The client library against a real app.</summary>
[Collection(ApiTests.Name)]
public sealed class PipelineClientTests(ApiSite site) : IDisposable
{
    private readonly PipelineClient _client = new(site.App.Http.BaseAddress!, site.App.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single());
    private readonly string _folder = Directory.CreateTempSubdirectory("pipeline-client-").FullName;

    public void Dispose()
    {
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task FirstExample_OfTheDocumentation_Runs()
    {
        await SalesByRegion.RunAsync(_client.Address, site.App.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single(),
            File("region,amount\neu,3\nus,4.5\neu,5.25\n"));

        ShownOutput.FirstOf("functions/docs/guides/dotnet-client.md").AssertMatches(string.Join('\n', SalesByRegion.Console.Lines));
        Assert.Contains(await _client.ListDatasetsAsync(), dataset => dataset.Name == "sales");
        Assert.Contains((await _client.ListJobsAsync("batch")).Jobs, job => job.Name == "Sales by region" && job.Status == JobStatus.Completed);
    }

    [Fact]
    public async Task GetRows_MoreThanAPage_GivesAllInTheirOrder()
    {
        var job = await _client.SubmitAsync("""{ "kind": "batch", "name": "many", "query": "select i, i * 0.5 as half, date '2026-01-01' as day from range(25000) t(i) order by i" }""");
        var seen = new List<JobStatus>();
        var ended = await _client.WaitAsync(job.Id, new Seen(seen));

        var rows = await _client.GetRowsAsync<Number>(job.Id).ToListAsync();

        Assert.Equal((JobStatus.Completed, JobStatus.Completed), (ended.Status, seen[^1]));
        Assert.Equal(Enumerable.Range(0, 25_000).Select(i => new Number(i, i * 0.5m, new DateOnly(2026, 1, 1))), rows);
    }

    [Fact]
    public async Task GetRows_LeftOrCancelledWhileTheNextPageLoads_Ends()
    {
        var job = await _client.SubmitAsync("""{ "kind": "batch", "name": "many", "query": "from range(25000) t(i) order by i" }""");
        await _client.WaitAsync(job.Id);
        using var stop = new CancellationTokenSource();

        Assert.Equal(0, (await _client.GetRowsAsync<Number>(job.Id).FirstAsync()).I);
        await using var rows = _client.GetRowsAsync<Number>(job.Id, cancellationToken: stop.Token).GetAsyncEnumerator();
        Assert.True(await rows.MoveNextAsync());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            while (await rows.MoveNextAsync()) Assert.InRange(rows.Current.I, 1, 9_999);
        });
    }

    [Fact]
    public async Task Query_SmallInputWithMoreThanAPage_GivesAllRows()
    {
        const string Sql = "select i, i * 0.5 as half, date '2026-01-01' as day from range(25000) t(i) where i >= $first order by i";

        var rows = await _client.QueryAsync<Number>(Sql, new Dictionary<string, object?> { ["first"] = 5 }).ToListAsync();

        Assert.Equal(Enumerable.Range(5, 24_995).Select(i => new Number(i, i * 0.5m, new DateOnly(2026, 1, 1))), rows);
    }

    [Fact]
    public async Task Query_WithParameters_GivesItsRows() =>
        Assert.Equal([new Number(7, 3.5m, new DateOnly(2026, 12, 1))], await _client.QueryAsync<Number>("select 7 as i, 3.5 as half, $day as day", new Dictionary<string, object?> { ["day"] = "2026-12-01" }).ToListAsync());

    [Fact]
    public async Task Submit_ASpecWithFaults_TellsAllOfThem()
    {
        var e = await Assert.ThrowsAsync<PipelineException>(() => _client.SubmitAsync("""{ "kind": "batch", "name": 5, "tablez": {} }"""));

        Assert.Equal(HttpStatusCode.BadRequest, e.Status);
        Assert.Contains(e.Problem!.Errors!, fault => fault.Pointer == "/name");
        Assert.Contains(e.Problem.Errors!, fault => fault.Pointer == "/tablez");
    }

    [Fact]
    public async Task Stream_IsMadePausedAndDeleted()
    {
        await _client.PutStreamAsync("from-the-client", """{ "hub": "trades", "columns": { "symbol": "VARCHAR" }, "query": "select symbol from trades", "sinks": [{ "dataset": "symbols" }] }"""u8.ToArray());
        await _client.PauseStreamAsync("from-the-client");

        Assert.Equal(StreamStatus.Paused, (await _client.GetStreamStateAsync("from-the-client")).Status);
        await _client.DeleteStreamAsync("from-the-client");
        Assert.DoesNotContain((await _client.ListStreamsAsync()).Streams, stream => stream.Name == "from-the-client");
    }

    private string File(string text)
    {
        var path = Path.Combine(_folder, "sales.csv");
        System.IO.File.WriteAllText(path, text);
        return path;
    }

    private sealed record Number(long I, decimal Half, DateOnly Day);

    // Progress<T> tells later, on another thread.
    private sealed class Seen(List<JobStatus> statuses) : IProgress<JobView>
    {
        public void Report(JobView value) => statuses.Add(value.Status);
    }
}
