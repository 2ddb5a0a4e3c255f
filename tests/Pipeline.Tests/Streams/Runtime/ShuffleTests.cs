namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Groups whose events come through several partitions are brought together, once each.</summary>
[Trait("Tier", "Full")]
public abstract class ShuffleTests(bool hasLeases) : IDisposable
{
    private const string Query = "select window_start, count(*) as n, sum(price) as total, count(distinct symbol) as symbols from trades group by tumble(time, interval '1 minute')";
    private const string BatchQuery = "select time_bucket(interval '1 minute', time) as w, count(*) as n, sum(price) as total, count(distinct symbol) as symbols from trades where symbol <> 'flush' group by all";
    private const string BySymbol = "select symbol, window_start, count(*) as n, sum(price) as total from trades group by symbol, tumble(time, interval '1 minute')";
    private const string BatchBySymbol = "select symbol, time_bucket(interval '1 minute', time) as w, count(*) as n, sum(price) as total from trades where symbol <> 'flush' group by all";

    private readonly StreamBed _bed = new(partitions: 3, hasLeases);
    private readonly int[] _delivered = new int[3];
    private readonly int[] _shuffled = new int[3];

    public void Dispose()
    {
        _bed.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData(Query, BatchQuery)]
    [InlineData(BySymbol, BatchBySymbol)]
    public async Task Windows_OfGroupsInSeveralPartitions_AreThoseOfTheBatchQuery(string query, string batch)
    {
        Fill();
        await using var host = _bed.Host();
        await host.PutAsync("totals", Spec(query));

        await RunAsync(host, new Random(3), size: 90);

        Assert.Equal(_bed.Batch(batch), _bed.Sink.Rows());
    }

    [Fact]
    public async Task Windows_HostsDyingBetweenCommitAndSending_AreThoseOfTheBatchQuery()
    {
        Fill();
        var random = new Random(4);
        await using (var first = _bed.Host())
            await first.PutAsync("totals", Spec(Query));

        for (var life = 0; life < 6; life++)
        {
            await using var host = _bed.Host();
            var sends = random.Next(1, 12);
            _bed.Hubs.BeforeSend = () =>
            {
                if (--sends < 0)
                    throw new IOException("The host is dead.");
            };
            await Record.ExceptionAsync(() => RunAsync(host, random, size: 30));
        }

        _bed.Hubs.BeforeSend = () => { };
        await using var last = _bed.Host();
        await RunAsync(last, random, size: 90);
        // Everything again, as if no checkpoint had been written.
        Array.Clear(_shuffled);
        await RunAsync(last, random, size: 90);

        Assert.Equal(_bed.Batch(BatchQuery), _bed.Sink.Rows());
        Assert.Equal(0, (await last.Streams.StateAsync("totals", default))!.Counters.Lost);
    }

    [Fact]
    public async Task Messages_OfCommitsWithTicksBetweenThem_HaveNoGaps()
    {
        Fill();
        await using var host = _bed.Host();
        await host.PutAsync("totals", Spec(Query));

        for (var at = 0; at < 90; at += 30)
        {
            for (var partition = 0; partition < 3; partition++)
                await host.DeliverAsync(partition, at, 30);
            // Notes what was sent.
            await host.TickAsync();
            await host.TickAsync();
            await ShuffleAllAsync(host);
        }

        var state = (await host.Streams.StateAsync("totals", default))!;
        Assert.Equal(0, state.Counters.Lost);
        Assert.Empty(state.Alarms);
    }

    [Fact]
    public async Task Windows_PartitionsWithoutEvents_AreNotWaitedForAndLoseNothing()
    {
        for (var i = 0; i < 50; i++)
            _bed.Trade(0, i, "S0", 1, i * 2);
        await using var host = _bed.Host();
        await host.PutAsync("totals", Spec(Query));

        await RunAsync(host, new Random(5), size: 90);
        Assert.Equal(["""["2026-01-31 12:00:00",30,30.00,1]"""], _bed.Sink.Rows());
        // What it sends may take longer to arrive than it would take to be idle.
        _bed.Trade(1, 50, "S1", 1, 30);
        await host.DeliverAsync(1, 0, 1);
        _delivered[1] = 1;
        _bed.Time.Advance(TimeSpan.FromSeconds(31));
        await RunAsync(host, new Random(5), size: 90);
        for (var i = 0; i < 3; i++)
        {
            _bed.Time.Advance(TimeSpan.FromSeconds(31));
            await host.TickAsync();
            await ShuffleAllAsync(host);
        }

        Assert.Equal(_bed.Batch(BatchQuery), _bed.Sink.Rows());
    }

    [Theory]
    [InlineData("select symbol, count(*) as n, sum(id) as ids from trades where symbol <> 'flush' group by symbol, tumble(time, interval '1 minute')", """["S",4,34]""")]
    [LongData("select count(*) as n, sum(id) as ids from trades where symbol <> 'flush' group by tumble(time, interval '1 minute')", "[4,34]")]
    [LongData("select id from trades where symbol <> 'flush'", "[10] [11] [12] [1]")]
    public async Task Deduplicate_RepeatsThroughOtherPartitions_CountOnceAndEventsWithoutAnIdAlways(string query, string expected)
    {
        const string Columns = """ "columns": { "event": "VARCHAR", "id": "BIGINT", "symbol": "VARCHAR", "time": "TIMESTAMP" } """;
        var spec = StreamBed.Spec(query, """ "deduplicate": { "by": ["event"] } """);
        (int Partition, string Event, int Id)[] events = [(0, "\"e1\"", 1), (0, "\"e1\"", 1), (1, "\"e1\"", 1), (2, "\"e1\"", 1), (0, "null", 10), (0, "null", 11), (1, "null", 12)];
        await using (var first = _bed.Host())
        {
            await first.PutAsync("totals", System.Text.RegularExpressions.Regex.Replace(spec, "\"columns\": \\{.*?\\}", Columns.Trim()));
            foreach (var (partition, id, value) in events)
                _bed.Hubs.Append("trades", partition, $$"""{"event":{{id}},"id":{{value}},"symbol":"S","time":"2026-01-31T12:00:0{{partition}}Z"}""");
            await RunAsync(first, new Random(8), size: 2);
        }

        // What was seen is known after a restart, too.
        await using var host = _bed.Host();
        _bed.Hubs.Append("trades", 1, """{"event":"e1","id":1,"symbol":"S","time":"2026-01-31T12:00:02Z"}""");
        await RunAsync(host, new Random(9), size: 2);
        await host.Runtime.FlushAsync("totals", default);

        Assert.Equal(expected.Split(' '), _bed.Sink.Rows());
        Assert.Equal(4, (await host.StateAsync("totals")).Counters.Duplicates);
    }

    [Theory]
    [InlineData(5)]
    [LongData(6)]
    [LongData(7)]
    public async Task Put_OtherQueryWhileRowsAreOnTheirWay_LosesNoneOfThem(int seed)
    {
        _bed.Trades(new Random(seed), 400);
        await using var host = _bed.Host();
        await host.PutAsync("totals", Spec(BySymbol));
        for (var partition = 0; partition < 3; partition++)
        {
            _delivered[partition] = 30 + (partition * 20);
            await host.DeliverAsync(partition, 0, 20);
            await host.DeliverAsync(partition, 20, _delivered[partition] - 20);
            if (partition == 1)
                await ShuffleAllAsync(host);
        }

        await host.PutAsync("totals", Spec(BySymbol.Replace("count(*)", "count(id)", StringComparison.Ordinal)));
        _bed.Flush();
        await RunAsync(host, new Random(seed), size: 40);

        // What the second one makes again takes the place of what the first one gave.
        var second = _bed.Sink.Rows(generation: 2);
        var first = _bed.Sink.Rows(generation: 1).Where(row => string.CompareOrdinal(Window(row), second.Min(Window)) < 0);
        Assert.Equal(_bed.Batch(BatchBySymbol), first.Concat(second.Where(row => !row.Contains("flush", StringComparison.Ordinal))).Order(StringComparer.Ordinal));

        static string Window(string row) => row.Split(',')[1];
    }

    [Theory]
    [InlineData(false)]
    [LongData(true)]
    public async Task SinkDown_OfOneStream_HoldsUpNoOtherAndLosesNothing(bool dies)
    {
        Fill();
        await using var one = _bed.Host();
        await one.PutAsync("first", Spec(Query));
        await one.PutAsync("second", Spec(Query));
        _bed.Sink.Before = output => output.Origin.Stream == "first" ? throw new HttpRequestException("Connection refused.") : Task.CompletedTask;

        await RunAsync(one, new Random(6), size: 60);
        Assert.Equal(_bed.Batch(BatchQuery), _bed.Sink.Rows());
        Assert.Equal("sink-failing", Assert.Single((await one.StateAsync("first")).Alarms.DistinctBy(a => a.Kind)).Kind);
        _bed.Sink.Before = _ => Task.CompletedTask;
        // Another host finds all messages delivered.
        await using var other = _bed.Host();
        var host = dies ? other : one;
        await host.TickAsync();

        Assert.Equal(_bed.Batch(BatchQuery).Concat(_bed.Batch(BatchQuery)).Order(StringComparer.Ordinal), _bed.Sink.Rows());
        Assert.Equal(0, (await host.StateAsync("first")).Counters.Lost);
    }

    private static string Spec(string query) => StreamBed.Spec(query, """ "watermark": { "delay": "5s" } """);

    private void Fill()
    {
        _bed.Trades(new Random(5), 400);
        _bed.Flush();
    }

    /// <summary>Delivers all events and messages as triggers do, partition by partition in turns.</summary>
    private async Task RunAsync(StreamHost host, Random random, int size)
    {
        while (Enumerable.Range(0, 3).Any(p => _delivered[p] < _bed.Hubs.Log("trades", p).Count))
        {
            var partition = random.Next(3);
            await host.DeliverAsync(partition, _delivered[partition], size);
            _delivered[partition] += size;
            _bed.Time.Advance(TimeSpan.FromMilliseconds(60));
            if (random.Next(3) == 0)
                await ShuffleAllAsync(host);
        }

        await host.TickAsync();
        await ShuffleAllAsync(host);
    }

    private async Task ShuffleAllAsync(StreamHost host)
    {
        for (var partition = 0; partition < 3; partition++)
            _shuffled[partition] = await host.ShuffleAsync(partition, _shuffled[partition]);
    }

    public sealed class InOneProcess() : ShuffleTests(hasLeases: false);

    [Trait("Tier", "Long")]
    public sealed class WithLeases() : ShuffleTests(hasLeases: true);
}
