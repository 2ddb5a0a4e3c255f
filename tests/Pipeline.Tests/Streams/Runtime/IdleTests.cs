namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Event time stands still while nothing comes: results may come early, and no event is late for that.</summary>
[Trait("Tier", "Full")]
public abstract class IdleTests(bool hasLeases) : IDisposable
{
    private const string Bars = "select symbol, window_start, count(*) as n from trades where symbol <> 'flush' group by symbol, tumble(time, interval '1 minute')";

    private const string Pairs = "select a.id, b.id as other from trades a join trades b on a.symbol = b.symbol and b.time > a.time and b.time <= a.time + interval '15 minutes'";
    private const string Alone = "select a.id, b.id as other from trades a left join trades b on a.symbol = b.symbol and b.time > a.time and b.time <= a.time + interval '15 minutes'";
    private const string Before = "select id, lag(id) over (partition by symbol order by time) as before from trades";

    private readonly StreamBed _bed = new(partitions: 2, hasLeases);
    private readonly int[] _delivered = new int[2];
    private readonly int[] _shuffled = new int[2];

    public void Dispose()
    {
        _bed.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData(StreamBed.Local)]
    [InlineData(""" "partitionKey": [] """)]
    public async Task Sender_ThatWasAwayAndSendsWhatItHasGathered_LosesNothing(string more)
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(Bars, more));
        _bed.Trade(0, 0, "S", 1, 5);
        await RunAsync(host);

        await WaitAsync(host, seconds: 75);
        var early = _bed.Sink.Rows();
        for (var second = 6; second < 130; second += 4)
            _bed.Trade(0, second, "S", 1, second);
        await RunAsync(host);
        _bed.Flush();
        await RunAsync(host);

        Assert.Equal(["""["S","2026-01-31 12:00:00",1]"""], early);
        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
        Assert.Equal((0, 0), ((await host.StateAsync("bars")).Counters.Late, (await host.StateAsync("bars")).Counters.Dropped));
    }

    [Fact]
    public async Task Partition_ThatWasSilentWhileOthersWentOn_LosesNothing()
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(Bars));
        _bed.Trade(0, 0, "S", 1, 5);
        _bed.Trade(1, 0, "S", 1, 5);
        await RunAsync(host);
        for (var second = 35; second < 400; second += 30)
        {
            _bed.Trade(1, second, "S", 1, second);
            await WaitAsync(host, seconds: 30);
        }

        var early = _bed.Sink.Rows();
        for (var second = 10; second < 400; second += 30)
            _bed.Trade(0, second, "S", 1, second);
        _bed.Flush();
        await RunAsync(host);

        Assert.Contains("""["S","2026-01-31 12:01:00",2]""", early);
        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
        Assert.Equal(0, (await host.StateAsync("bars")).Counters.Late);
    }

    [Theory]
    [InlineData(Bars, 0)]
    [LongData(Bars, 90)]
    [LongData(Pairs, 0)]
    [LongData(Pairs, 90)]
    [InlineData(Alone, 0)]
    [LongData(Alone, 90)]
    [LongData(Before, 0)]
    [LongData(Before, 90)]
    public async Task Files_ThatReachOnePartitionAfterTheOtherAfterASilence_LoseNothing(string query, int silence)
    {
        await using (var first = _bed.Host())
        {
            await first.PutAsync("bars", StreamBed.Spec(query));
            await RunAsync(first);
            await WaitAsync(first, silence);
        }

        for (var file = 0; file < 2; file++)
        {
            for (var partition = 0; partition < 2; partition++)
            {
                await using var next = _bed.Host();
                // Hours of events, each in turn with one of the other partition.
                foreach (var id in Enumerable.Range(0, 20).Select(i => (file * 100) + (2 * i) + partition))
                    _bed.Trade(partition, id, "S", 1, id * 600);
                await RunAsync(next);
                await WaitAsync(next, partition == 0 ? 15 : 90);
            }
        }

        await using var host = _bed.Host();
        await host.Runtime.FlushAsync("bars", default);

        Assert.Equal(_bed.Batch(query == Bars ? StreamBed.BatchBars : query), _bed.Sink.Rows());
        Assert.Equal(0, (await host.StateAsync("bars")).Counters.Late);
    }

    [Fact]
    public async Task Pairs_WithEventsOfAPartitionThatWasSilentWhileOthersWentOn_AreFound()
    {
        await using var host = _bed.Host();
        await host.PutAsync("pairs", StreamBed.Spec(Pairs));
        _bed.Trade(0, 0, "S", 1, 1);
        for (var second = 5; second < 2_000; second += 200)
        {
            _bed.Trade(1, second, "S", 1, second);
            await WaitAsync(host, seconds: 15);
        }

        _bed.Trade(0, 1, "S", 1, 10);
        await RunAsync(host);

        Assert.Equal(_bed.Batch(Pairs), _bed.Sink.Rows());
    }

    [Theory]
    [InlineData("select t.id, q.bid", "", 1_000, "[0,7] [1,7]")]
    [InlineData("select count(*) as n", " group by tumble(t.time, '1 minute')", 1_000, "[2]")]
    [InlineData("select t.id, q.bid", "", 12, "")]
    public async Task Pairs_OfAHubThatGetsItsEventsMinutesLater_AreFoundWhileThereIsRoom(string select, string groups, int maxKeys, string rows)
    {
        const string Join = """ "join": { "quotes": { "hub": "events", "columns": { "bid": "BIGINT", "at": "TIMESTAMP" }, "eventTime": "at" } } """;
        await using var host = _bed.Host();
        await host.PutAsync("pairs", StreamBed.Spec(
            $"{select} from trades t join quotes q on q.at between t.time and t.time + interval '1 minute'{groups}", $$"""{{Join}}, "state": { "maxKeys": {{maxKeys}} } """));
        _bed.Trade(0, 0, "S", 1, 1);
        _bed.Trade(1, 1, "S", 1, 2);
        _bed.Flush();
        await WaitAsync(host, seconds: 120);

        _bed.Hubs.Append("events", 0, """{"bid":7,"at":"2026-01-31T12:00:30Z"}""");
        await host.Runtime.FlushAsync("pairs", default);

        Assert.Equal(rows.Split(' ', StringSplitOptions.RemoveEmptyEntries), _bed.Sink.Rows());
    }

    [Fact]
    public async Task Rows_ThatWaitForAPartitionWithoutEvents_ComeOnceItIsIdle()
    {
        await using var host = _bed.Host();
        await host.PutAsync("rows", StreamBed.Spec(Before));
        await WaitAsync(host, seconds: 90);
        _bed.Trade(0, 1, "S", 1, 5);
        _bed.Trade(0, 2, "S", 1, 6);
        await RunAsync(host);

        await WaitAsync(host, seconds: 15);
        var early = _bed.Sink.Rows();
        await WaitAsync(host, seconds: 15);

        Assert.Empty(early);
        Assert.Equal(_bed.Batch(Before), _bed.Sink.Rows());
    }

    [Theory]
    [InlineData(StreamBed.Local)]
    [InlineData(""" "partitionKey": [] """)]
    public async Task Flush_AtTheEndOfTheInput_ClosesEveryWindowAndLaterEventsCorrectThem(string more)
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(Bars, more));
        _bed.Trade(0, 0, "S", 1, 5);
        _bed.Trade(0, 0, "S", 1, 70);
        _bed.Trade(1, 0, "T", 1, 20);

        Assert.True(await host.Runtime.FlushAsync("bars", default));
        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
        _bed.Trade(0, 0, "S", 1, 80);
        _bed.Trade(0, 0, "S", 1, 500);
        await host.Runtime.FlushAsync("bars", default);

        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
        Assert.False(await host.Runtime.FlushAsync("none", default));
    }

    [Theory]
    [InlineData(StreamBed.Local)]
    [InlineData(""" "partitionKey": [] """)]
    public async Task Flush_AfterALongSilence_CorrectsWindowsThatCameEarly(string more)
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(Bars, more));
        _bed.Trade(0, 0, "S", 1, 5);
        await WaitAsync(host, seconds: 240);
        _bed.Trade(0, 1, "S", 1, 6);

        await host.Runtime.FlushAsync("bars", default);

        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
    }

    private async Task WaitAsync(StreamHost host, int seconds)
    {
        for (var passed = 0; passed < seconds; passed += 15)
        {
            _bed.Time.Advance(TimeSpan.FromSeconds(15));
            await RunAsync(host);
        }
    }

    /// <summary>Delivers what has come to the hubs, and lets time go on.</summary>
    private async Task RunAsync(StreamHost host)
    {
        for (var partition = 0; partition < 2; partition++)
        {
            var count = _bed.Hubs.Log("trades", partition).Count - _delivered[partition];
            await host.DeliverAsync(partition, _delivered[partition], count);
            _delivered[partition] += count;
        }

        await host.TickAsync();
        for (var partition = 0; partition < 2; partition++)
            _shuffled[partition] = await host.ShuffleAsync(partition, _shuffled[partition]);
        await host.TickAsync();
    }

    [Trait("Tier", "Long")]
    public sealed class InOneProcess() : IdleTests(hasLeases: false);

    [Trait("Tier", "Full")]
    public sealed class WithLeases() : IdleTests(hasLeases: true);
}
