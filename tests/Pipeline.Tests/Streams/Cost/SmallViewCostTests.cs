using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Streams;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Cost;

/// <summary>The guide's price of a small live view on one instance covers its counted requests and logs.</summary>
[Trait("Tier", "Long")]
public sealed class SmallViewCostTests
{
    private const int Seconds = 240;
    private const double HoursPerMonth = 730;

    // The guide's budgets for an hour.
    private const int Writes = 16_000;
    private const int Reads = 7_000;
    private const int HubEvents = 362_000;

    [Fact]
    public async Task View_At100EventsASecond_CostsWhatTheGuideSays()
    {
        using var log = new LogLines();
        await using var live = new LiveViewBed(configure: services => services.AddSingleton<ILoggerProvider>(log)
            .AddSingleton<IPartitionOwnership>(provider => provider.GetRequiredService<PartitionLeases>()));
        await live.DefineSourceAsync();
        await live.DefineViewAsync("v", "select k, count(*) as n, sum(v) as total from s group by k");
        var sent = 0;
        await RunAsync(24);
        var (events, lines) = (CountEvents(), log.All.Count);
        live.Bed.Store.Take();

        await RunAsync(Seconds);

        var (reads, writes) = live.Bed.Store.Take();
        Assert.Multiple(
            () => Assert.InRange(Hourly(writes), Writes * 0.8, Writes),
            () => Assert.InRange(Hourly(reads), Reads * 0.5, Reads),
            () => Assert.InRange(Hourly(CountEvents() - events), 360_000, HubEvents),
            () => Assert.Empty(log.All.Skip(lines)));
        double[] hourly = [3600 * 2 * 0.000026, Writes * 0.05 / 1e4, Reads * 0.004 / 1e4, HubEvents * 0.028 / 1e6];
        var month = 34 + hourly.Sum(price => Math.Round(price * HoursPerMonth));
        Assert.InRange(month, 0, 250);
        Assert.Contains(
            $"| **total** | | **{month}** |", Repository.Read("functions/docs/operate/azure-costs.md"), StringComparison.Ordinal);

        static double Hourly(long count) => count * 3600.0 / Seconds;

        int CountEvents() => sent + Enumerable.Range(0, 4).Sum(partition => live.Bed.Hubs.Log(FakeHubs.Shuffle, partition).Count);

        async Task RunAsync(int seconds)
        {
            for (var second = 0; second < seconds; second++) await live.RunSecondAsync(Send);
        }

        void Send()
        {
            for (var i = 0; i < 25; i++, sent++) live.Send(sent, $"{sent % 1_000}", 1);
        }
    }
}
