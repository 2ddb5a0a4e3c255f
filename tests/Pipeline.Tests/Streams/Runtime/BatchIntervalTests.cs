using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

public sealed class BatchIntervalTests
{
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("", 40, 42)]
    [InlineData("250ms", 8, 11)]
    public async Task Commits_OfTwoSecondsOfEvents_FollowTheInterval(string interval, int min, int max)
    {
        using var bed = new StreamBed();
        await using var host = new StreamHost(
            bed.Store, bed.Hubs, bed.Sink, bed.Models, bed.Time, gathers: false,
            configure: services => services.AddSingleton(Read(interval)));
        await host.PutAsync("ids", StreamBed.Spec("select id from trades"));

        // One delivery every 50 ms.
        for (var id = 0; id < 40; id++)
        {
            bed.Trade(0, id, "A", 1, id);
            await host.DeliverAsync(0, id, 1);
        }
        await host.TickAsync();

        Assert.Equal(bed.Batch("select id from trades"), bed.Sink.Rows());
        Assert.InRange((await host.StateAsync("ids")).Partitions.Single().Commit, min, max);
    }

    [Theory]
    [InlineData("10ms")]
    [InlineData("2s")]
    [InlineData("fast")]
    public void Read_InvalidInterval_NamesTheRange(string interval) =>
        Assert.Contains("from 50ms to 1s", Assert.Throws<InvalidOperationException>(() => Read(interval)).Message,
            StringComparison.Ordinal);

    private static BatchInterval Read(string interval) =>
        BatchInterval.Read(new ConfigurationBuilder().AddInMemoryCollection([new(BatchInterval.Setting, interval)]).Build());
}
