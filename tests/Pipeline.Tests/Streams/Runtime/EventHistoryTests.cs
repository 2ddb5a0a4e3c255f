using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Queries that look at other events give what a batch query gives over all of them, each row once.</summary>
[Trait("Tier", "Full")]
public sealed class EventHistoryTests
{
    private const string Next = "select a.id, b.id as other, b.price - a.price as rise from trades a join trades b on a.symbol = b.symbol and b.time > a.time and b.time <= a.time + interval '9 seconds'";
    private const string Alone = "select a.id, b.id as other from trades a left join trades b on a.symbol = b.symbol and b.time > a.time and b.time <= a.time + interval '3 seconds' and b.price > 40 where a.price > 10";
    private const string Before = "select id, price - lag(price) over (partition by symbol order by time) as change, sum(price) over (partition by symbol order by time rows between 3 preceding and current row) as four, "
        + "count(*) over (partition by symbol order by time range interval '20 seconds' preceding) as n from trades";
    private const string Rises = "select id, lag(id, 2) over (partition by symbol order by time) as earlier from trades qualify price > lag(price) over (partition by symbol order by time)";
    private const string Last = "select a.id, b.id as before, b.price from trades a asof left join trades b on a.symbol = b.symbol and a.time > b.time";

    private const string Lag = "select id, lag(id) over (partition by symbol order by time) as before from trades";
    private const string Within = " join trades b on a.symbol = b.symbol and b.time > a.time and b.time <= a.time + interval ";

    private const string Grouped = "select a.symbol, window_start, count(*) as n, max(b.price - a.price) as most from trades a join trades b on a.symbol = b.symbol and b.time > a.time "
        + "and b.time <= a.time + interval '9 seconds' group by a.symbol, tumble(a.time, interval '1 minute')";
    private const string Totals = "select count(*) as n, max(b.id) as last from trades a join trades b on a.symbol = b.symbol and b.time > a.time and b.time <= a.time + interval '9 seconds'";

    [Theory]
    [InlineData(Grouped, 1)]
    [LongData(Grouped, 3)]
    [LongData(Totals, 3)]
    [LongData(Last, 1)]
    [LongData(Last, 3)]
    [LongData(Next, 1)]
    [InlineData(Next, 3)]
    [LongData(Alone, 1)]
    [LongData(Alone, 3)]
    [LongData(Before, 1)]
    [LongData(Before, 3)]
    [LongData(Rises, 3)]
    public async Task Query_OverOtherEvents_IsThatOfTheBatch(string query, int partitions)
    {
        for (var seed = 1; seed <= 1; seed++)
        {
            using var bed = new StreamBed(partitions);
            bed.Trades(new Random(seed), 400);
            bed.Flush();
            var random = new Random(seed);
            var (delivered, shuffled) = (new int[partitions], new int[partitions]);
            var host = bed.Host();
            await host.PutAsync("pairs", StreamBed.Spec(query, """ "watermark": { "delay": "5s" } """ + (partitions == 1 ? "," + StreamBed.Local : "")));

            while (Enumerable.Range(0, partitions).Any(p => delivered[p] < bed.Hubs.Log("trades", p).Count))
            {
                var partition = random.Next(partitions);
                var size = random.Next(1, 60);
                await host.DeliverAsync(partition, delivered[partition], size);
                delivered[partition] += size;
                if (random.Next(3) == 0) await ShuffleAsync();
                if (random.Next(6) == 0)
                {
                    // The next host goes on from the last commit.
                    await host.DisposeAsync();
                    host = bed.Host();
                }
            }

            await host.TickAsync();
            await ShuffleAsync();

            if (query == Totals) await FinishAsync();
            var batch = query.Replace("tumble(a.time, interval '1 minute')", "window_start", StringComparison.Ordinal).Replace("window_start, count", "time_bucket(interval '1 minute', a.time) as window_start, count", StringComparison.Ordinal);
            Assert.Equal(bed.Batch(batch).Where(IsNoFlush), bed.Sink.Rows().Where(IsNoFlush));
            await host.DisposeAsync();

            static bool IsNoFlush(string row) => !row.StartsWith("[-1,", StringComparison.Ordinal);

            // Totals are given out at most once a second.
            async Task FinishAsync()
            {
                bed.Time.Advance(TimeSpan.FromSeconds(1));
                await host.TickAsync();
            }

            async Task ShuffleAsync()
            {
                for (var p = 0; p < partitions; p++) shuffled[p] = await host.ShuffleAsync(p, shuffled[p]);
            }
        }
    }

    [Theory]
    [InlineData("select e.id, q.bid from events e join quotes q on q.symbol = e.symbol and q.at between e.time - interval '10 seconds' and e.time")]
    [InlineData("select e.id, q.bid from events e left join quotes q on q.symbol = e.symbol and q.at between e.time - interval '2 seconds' and e.time + interval '1 second'")]
    [InlineData("select e.id, q.bid from events e asof left join quotes q on q.symbol = e.symbol and e.time >= q.at")]
    public async Task Query_OverEventsOfTwoHubs_IsThatOfTheBatch(string query)
    {
        const string Join = """ "join": { "quotes": { "hub": "events", "columns": { "symbol": "VARCHAR", "bid": "BIGINT", "at": "TIMESTAMP" }, "eventTime": "at" } } """;
        using var bed = new StreamBed(partitions: 2);
        var random = new Random(4);
        bed.Trades(random, 150, seconds: 300);
        bed.Flush(9_000);
        var quotes = new List<string>();
        for (var i = 0; i <= 150; i++)
        {
            var (symbol, at) = (i < 150 ? $"S{random.Next(7)}" : "flush", $"2026-01-31 12:{i * 2 / 60:00}:{i * 2 % 60:00}.5");
            if (i == 150) at = "2026-01-31 14:30:00";
            quotes.Add($"('{symbol}', {i}, TIMESTAMP '{at}')");
            bed.Hubs.Append("events", random.Next(2), $$"""{"symbol":"{{symbol}}","bid":{{i}},"at":"{{at}}Z"}""");
        }

        bed.Hubs.Append("events", 0, """{"symbol":"flush","bid":0,"at":"2026-01-31T14:30:00Z"}""");
        bed.Hubs.Append("events", 1, """{"symbol":"flush","bid":0,"at":"2026-01-31T14:30:00Z"}""");
        await using var host = bed.Host();
        await host.PutAsync("quoted", StreamBed.Spec(query, """ "watermark": { "delay": "5s" }, """ + Join));
        var (delivered, shuffled) = (new Dictionary<(string, int), int>(), new int[2]);

        (string Hub, int Partition)[] all = [("trades", 0), ("trades", 1), ("events", 0), ("events", 1)];
        while (all.Where(p => delivered.GetValueOrDefault(p) < bed.Hubs.Log(p.Hub, p.Partition).Count).ToList() is { Count: > 0 } open)
        {
            var next = open[random.Next(open.Count)];
            var (first, size) = (delivered.GetValueOrDefault(next), random.Next(1, 30));
            bed.Time.Advance(TimeSpan.FromMilliseconds(50));
            await host.Runtime.ProcessAsync(next.Hub, next.Partition, [.. bed.Hubs.Log(next.Hub, next.Partition).Skip(first).Take(size)], default);
            delivered[next] = first + size;
            await ShuffleAsync();
        }

        await host.TickAsync();
        await ShuffleAsync();

        var batch = query.Replace("events e", "trades e", StringComparison.Ordinal).Replace("join quotes q", $"join (values {string.Join(", ", quotes)}) q(symbol, bid, \"at\")", StringComparison.Ordinal);
        Assert.Equal(bed.Batch(batch).Where(IsNoFlush), bed.Sink.Rows().Where(IsNoFlush));
        Assert.Equal(0, (await host.StateAsync("quoted")).Counters.Late);

        static bool IsNoFlush(string row) => !row.StartsWith("[-1,", StringComparison.Ordinal);

        async Task ShuffleAsync()
        {
            for (var p = 0; p < 2; p++) shuffled[p] = await host.ShuffleAsync(p, shuffled[p]);
        }
    }

    [Theory]
    [InlineData("select id, lag(id) over (partition by symbol order by time) as before from trades", "[1,null] [2,1]", "[3,2]")]
    [InlineData("select a.id, b.id as answer from trades a left join trades b on a.symbol = b.symbol and b.time > a.time and b.time <= a.time + interval '10 seconds' and b.price > a.price", "[1,2] [2,null]", "[3,null]")]
    public async Task Flush_GivesWhatWaits_AndNothingTwice(string query, string first, string more)
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();
        await host.PutAsync("pairs", StreamBed.Spec(query, """ "watermark": { "delay": "1m" } """ + "," + StreamBed.Local));
        bed.Trade(0, 1, "S", 5, 0);
        bed.Trade(0, 2, "S", 6, 4);
        await host.DeliverAsync(0, 0, 2);

        await host.Runtime.FlushAsync("pairs", default);
        Assert.Equal(first.Split(' '), bed.Sink.Rows());

        bed.Trade(0, 3, "S", 7, 30);
        await host.DeliverAsync(0, 2, 1);
        await host.Runtime.FlushAsync("pairs", default);
        Assert.Equal($"{first} {more}".Split(' '), bed.Sink.Rows());
    }

    [Theory]
    [InlineData(Lag, Lag + " ", "It retains its buffered events.", "[1,null] [2,1]")]
    [InlineData(Lag, Lag + " where price > 0", "It retains its buffered events. The first rows may be missing", "[1,null] [2,1]")]
    [InlineData("select a.id, b.id as other from trades a" + Within + "'10 seconds'", "select a.id, b.id as other from trades a" + Within + "'1 hour'", "It retains its buffered events. The first", "[1,2]")]
    [InlineData("select a.id, b.id as other from trades a left" + Within + "'1 hour'", "select a.id, b.id as other from trades a left" + Within + "'1 second'", "It continues with the next events. The first", "[1,null] [2,null]")]
    public async Task Put_AnotherQuery_LosesNoRowThatWaitsAndSaysWhatItLacks(string query, string changed, string says, string rows)
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();
        const string More = """ "watermark": { "delay": "1m" }, """ + StreamBed.Local;
        await host.PutAsync("pairs", StreamBed.Spec(query, More));
        bed.Trade(0, 1, "S", 5, 0);
        await host.DeliverAsync(0, 0, 1);

        var change = await host.PutAsync("pairs", StreamBed.Spec(changed, More));
        bed.Trade(0, 2, "S", 6, 4);
        await host.Runtime.FlushAsync("pairs", default);

        Assert.StartsWith(says, change, StringComparison.Ordinal);
        Assert.Equal(says.EndsWith('.'), says == change);
        Assert.Equal(rows.Split(' '), bed.Sink.Rows().Concat(bed.Sink.Rows(generation: 2)));
    }

    [Theory]
    [InlineData("select a.id from trades a join trades b on a.price < b.price", "needs a lower and an upper time bound")]
    [InlineData("select a.id from trades a join trades b on b.time > a.time", "b.time BETWEEN a.time AND a.time + INTERVAL '5 minutes'")]
    [InlineData("select median(price) over (partition by symbol order by time) from trades", "needs a bounded look-back")]
    [InlineData("select lead(price) over (partition by symbol order by time) from trades", "lag, which returns the previous event")]
    [InlineData("select lag(price) over (partition by symbol order by id) from trades", "ORDER BY time")]
    public async Task Put_WhatWouldNeedAllEvents_SaysWhatToWrite(string query, string advice)
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();

        var fault = await Assert.ThrowsAsync<SpecException>(() => host.PutAsync("pairs", StreamBed.Spec(query)));

        Assert.Contains(advice, fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select id, device, kind from trades", "[1,\"d1\",\"7\"] [2,\"d2\",null]")]
    [InlineData("select id, device, lag(kind) over (partition by device order by time) as kind from trades", "[1,\"d1\",null] [2,\"d2\",null]")]
    public async Task Properties_OfEvents_AreColumnsAlsoBehindTheShuffle(string query, string expected)
    {
        using var bed = new StreamBed(partitions: 2);
        await using var host = bed.Host();
        await host.PutAsync("rows", StreamBed.Spec(query, """ "properties": { "device": "partition-key", "kind": "kind" } """));
        bed.Hubs.Append("trades", 0, """{"id":1,"time":"2026-01-31T12:00:00Z"}""", new Properties(new() { ["partition-key"] = "d1", ["kind"] = 7 }));
        bed.Hubs.Append("trades", 0, """{"id":2,"time":"2026-01-31T12:00:01Z"}""", new Properties(new() { ["partition-key"] = "d2" }));

        await host.DeliverAsync(0, 0, 2);
        await host.Runtime.FlushAsync("rows", default);

        Assert.Equal(expected.Split(' '), bed.Sink.Rows());
    }

    private sealed class Properties(Dictionary<string, object> values) : IEventProperties
    {
        public object? Find(string name) => values.GetValueOrDefault(name);
    }
}
