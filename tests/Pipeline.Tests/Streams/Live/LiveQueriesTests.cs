using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Live;

/// <summary>Queries over the events of hubs as they come.</summary>
public sealed class LiveQueriesTests : IDisposable
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));
    private readonly TemporaryFolder _folder = new();
    private readonly FakeHubs _hubs;
    private readonly DefinitionStore _streams;
    private readonly LiveQueries _queries;

    public LiveQueriesTests()
    {
        _hubs = new FakeHubs(_time, 2);
        _streams = new DefinitionStore(new Pipeline.Storage.DirectoryObjectStore(_folder.Path, _time));
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("PipelineHub1", "trades"), new("PipelineHub2", "orders")]).Build();
        var store = new Pipeline.Storage.DirectoryObjectStore(_folder.Path, _time);
        _queries = new LiveQueries(new HubSlots(settings), _streams, _hubs, new Pipeline.Storage.PseudonymKeys(store, settings, _time), _time);
    }

    [Fact]
    public async Task Events_OfTheLastMinute_ComeFirstAndThenNewOnes()
    {
        Send(0, """{"symbol":"old","price":1}""");
        _time.Advance(TimeSpan.FromMinutes(2));
        for (var i = 0; i < 25; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Send(i % 2, string.Create(CultureInfo.InvariantCulture, $$"""{"symbol":"S{{i}}","price":{{i}}}"""));
        }

        var first = await ReadAsync("select * from stream('trades')");
        var second = ReadAsync("select * from stream('trades')", first.ContinuationToken);
        Send(1, """{"symbol":"new","price":1.5}""");

        Assert.Equal(["symbol VARCHAR", "price BIGINT"], first.Columns.Select(c => $"{c.Name} {c.Type}"));
        Assert.Equal(Enumerable.Range(5, 20).Select(i => $"[\"S{i}\",{i}]"), Rows(first));
        Assert.Equal(["[\"new\",1.5]"], Rows(await PassAsync(second)));
    }

    [Fact]
    public async Task Limit_OverSeveralPages_EndsTheQuery()
    {
        const string Query = "select t.symbol, price * 2 as twice from stream('trades') as t where price > 1 limit 3";
        Send(0, """[{"symbol":"a","price":1},{"symbol":"b","price":2},{"symbol":"c","price":3}]""");
        var first = await ReadAsync(Query);
        Send(0, """{"symbol":"d","price":4}""");
        Send(1, """{"symbol":"e","price":5}""");
        var second = await ReadAsync(Query, first.ContinuationToken);

        Assert.Equal(["[\"b\",4]", "[\"c\",6]"], Rows(first));
        Assert.Equal(["[\"d\",8]"], Rows(second));
        Assert.Null(second.ContinuationToken);
    }

    [Fact]
    public async Task Hub_WithoutEvents_IsWaitedForSomeSeconds()
    {
        var first = await ReadAsync("select * from stream('orders')");
        var second = ReadAsync("select * from stream('orders')", first.ContinuationToken);

        Assert.Empty(first.Rows);
        Assert.Empty((await PassAsync(second)).Rows);
        Assert.NotNull((await second).ContinuationToken);
    }

    [Fact]
    public async Task AppliedStream_ByItsName_GivesItsColumns()
    {
        var spec = JsonElement.Parse("""{ "hub": "trades", "columns": { "symbol": "VARCHAR", "day": "VARCHAR" }, "properties": { "sender": "partition-key" }, "eventTime": "strptime(day, '%d.%m.%Y')", "query": "select symbol from trades" }""");
        await _streams.WriteAsync(new StreamDefinition("vwap", 1, StreamStatus.Running, _time.GetUtcNow(), _time.GetUtcNow(), new StreamStart(), false, 0, spec), null, CancellationToken.None);
        Send(0, """{"symbol":"a","price":1,"day":"31.01.2026"}""");

        var page = await ReadAsync("select *, sequence_number from stream('vwap')");

        Assert.Equal(["symbol", "day", "sender", "event_time", "sequence_number"], page.Columns.Select(c => c.Name));
        Assert.Equal(["[\"a\",\"31.01.2026\",null,\"2026-01-31T00:00:00\",0]"], Rows(page));
    }

    [Theory]
    [InlineData("1;a;2026-01-31", "column0 BIGINT,column1 VARCHAR,column2 DATE", "[1,\"a\",\"2026-01-31\"]")]
    [InlineData("", "column0 VARCHAR", "[null]")]
    [InlineData("id,name\n1,\"a, b\"\n", "id BIGINT,name VARCHAR", "[1,\"a, b\"]")]
    [InlineData("""{"at":"2026-01-31T10:00:00Z","user":{"id":5},"ok":true}""", "at TIMESTAMP,user VARCHAR,ok BOOLEAN", "[\"2026-01-31T10:00:00\",\"{\\\"id\\\":5}\",true]")]
    public async Task Columns_OfAHub_AreThoseOfItsEvents(string body, string columns, string row)
    {
        Send(0, body);

        var page = await ReadAsync("select * from stream('orders')");

        Assert.Equal(columns, string.Join(',', page.Columns.Select(c => $"{c.Name} {c.Type}")));
        Assert.Equal([row], Rows(page));
    }

    [Fact]
    public async Task Name_ThatNothingHas_IsNotFoundWithTheNearest() => Assert.Equal(
        "The app has no hub or stream named 'trade'. Did you mean 'trades'? Available: trades, orders.",
        (await Assert.ThrowsAsync<NotFoundException>(() => ReadAsync("select * from stream('trade')"))).Message);

    [Theory]
    [InlineData("select * from stream(trades)", "Specify a hub or stream name in quotes, for example: select * from stream('trades') limit 20. (line 1, column 15)")]
    [InlineData("select * from stream('trades') limit 0", "LIMIT ends the query after that many rows: it must be a positive integer, without OFFSET.")]
    [InlineData("select symbol, count(*) from stream('trades') group by symbol, tumble(enqueued_time, '1 minute')",
        "stream(…) returns each event as it arrives. To use windows or other events, apply the query as a stream, or run it over stored events.")]
    public async Task Query_ThatMakesNoSense_IsRefused(string sql, string reason)
    {
        Send(0, """{"symbol":"a"}""");

        Assert.StartsWith(reason, (await Assert.ThrowsAsync<SqlException>(() => ReadAsync(sql))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select stream from streams")]
    [InlineData("select 'stream(''x'')' from t")]
    public async Task OtherQueries_AreNotLive(string sql) => Assert.Null(await LiveQuery.ReadAsync(sql, [], CancellationToken.None));

    public void Dispose() => _folder.Dispose();

    private void Send(int partition, string body)
    {
        _hubs.Append("trades", partition, body);
        _hubs.Append("orders", partition, body);
    }

    private async Task<JobResult> ReadAsync(string sql, string? token = null) =>
        await _queries.ReadAsync((await LiveQuery.ReadAsync(sql, [], CancellationToken.None))!, token, 1_000, CancellationToken.None);

    /// <summary>Lets time pass until a page is there.</summary>
    private async Task<JobResult> PassAsync(Task<JobResult> page)
    {
        while (!page.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Delay(1);
        }

        return await page;
    }

    private static IEnumerable<string> Rows(JobResult page) => page.Rows.Select(r => r.GetRawText());
}
