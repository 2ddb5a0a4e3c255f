namespace Pipeline.Tests.Streams.Runtime;

/// <summary>A query that groups without a window gives totals over all events, and gives them again while they change.</summary>
[Trait("Tier", "Full")]
public sealed class TotalsTests
{
    private const string BySymbol = "select symbol, count(*) as n, sum(price) as total, max(price) as most from trades group by symbol having count(*) > 20";
    private const string All = "select count(*) as n, count(distinct symbol) as symbols, median(price) as middle from trades";

    [Theory]
    [InlineData(BySymbol, 1)]
    [LongData(BySymbol, 3)]
    [LongData(All, 3)]
    public async Task Totals_WheneverTheyAreGiven_AreThoseOfTheBatchInTheEnd(string query, int partitions)
    {
        using var bed = new StreamBed(partitions);
        bed.Trades(new Random(5), 300);
        var random = new Random(6);
        var (delivered, shuffled) = (new int[partitions], new int[partitions]);
        var host = bed.Host();
        await host.PutAsync("totals", StreamBed.Spec(query, partitions == 1 ? StreamBed.Local : """ "watermark": { "idle": "10s" } """));

        while (Enumerable.Range(0, partitions).Any(p => delivered[p] < bed.Hubs.Log("trades", p).Count))
        {
            var partition = random.Next(partitions);
            await host.DeliverAsync(partition, delivered[partition], 20);
            delivered[partition] += 20;
            bed.Time.Advance(TimeSpan.FromMilliseconds(random.Next(900)));
            await host.ShuffleAsync(shuffled);
            if (random.Next(8) > 0) continue;
            await host.DisposeAsync();
            host = bed.Host();
        }

        await bed.GiveTotalsAsync(host, shuffled);

        Assert.Equal(bed.Batch(query), bed.Sink.Rows());
        await host.DisposeAsync();
    }
}
