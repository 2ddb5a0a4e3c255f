namespace Pipeline.Tests.Streams.Runtime;

public sealed class RunningAggregateTests
{
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("partition by symbol order by time", ", lag(price) over w")]
    [InlineData("order by time rows unbounded preceding", "")]
    public async Task Aggregates_OverAllEarlierEvents_EqualDuckDb_ThroughRestartsAndAnUpdate(string window, string more)
    {
        var random = new Random(TestTier.Seed(5));
        using var bed = new StreamBed(partitions: 2);
        var (rounds, events) = (TestTier.Count(3, 12), TestTier.Count(30, 1_000));
        for (var round = 0; round < rounds; round++)
        {
            await using var host = bed.Host();
            await host.PutAsync("s", StreamBed.Spec(Query(floor: Math.Min(round, 1)), """ "watermark": { "delay": "1000s" } """));
            foreach (var second in Enumerable.Range(1_000 * round, 1_000).OrderBy(_ => random.Next()).Take(events))
                bed.Trade(second % 2, second, $"s{random.Next(events / 2)}", random.Next(5), second);
            if (round == rounds - 1) bed.Flush();
            await host.Runtime.CatchUpAsync("s", default);
        }

        Assert.Equal(bed.Batch(Query(floor: 1)), bed.Sink.Rows(generation: 2));

        string Query(int floor) => $"""
            select id, (sum(nullif(price, 2)) over w)::bigint, count(*) filter (price > 2) over w, round(avg(nullif(price, 3)) over w, 6),
                min(nullif(id % 7, 0)) over w, max(symbol) over w {more}
            from trades where price >= {floor} and symbol <> 'flush' window w as ({window})
            """;
    }
}
