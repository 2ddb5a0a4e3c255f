using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Cost;

/// <summary>The streams of an instance share one budget: a large state spills, and then the largest stream stops.</summary>
[Trait("Tier", "Full")]
public sealed class MemoryBudgetTests
{
    private const long Budget = 128 << 20;
    private const int Keys = 600_000;

    // Each key has 256 bytes, so all of them exceed the budget.
    private const string Large = "select count(*) as n from s group by repeat(md5(k), 8)";
    private const string Small = "select count(*) as n from s";

    [Fact]
    [Trait("Tier", "Long")]
    public async Task State_BeyondTheBudget_Spills()
    {
        var budget = new MemoryBudget(Budget, spillBytes: null);
        await using var live = new LiveViewBed(partitions: 1, configure: services => services.AddSingleton(budget));
        await DefineAsync(live);
        for (var part = 0; part < 4; part++)
        {
            Send(live, part * Keys / 4, Keys / 4);
            await live.FlushAsync("large");
        }

        Assert.Equal(Keys, (await live.ReadAsync("large", "n")).Count);
        Assert.InRange((await live.Host.StateAsync("large")).Bytes, 1, Budget);
    }

    [Fact]
    public async Task LargestStream_Stops_WhileOthersContinue_AndResumesWithMoreMemory()
    {
        var budget = new MemoryBudget(Budget / 8, spillBytes: 0);
        await using var live = new LiveViewBed(partitions: 1, configure: services => services.AddSingleton(_ => budget));
        await DefineAsync(live);
        Send(live, 0, 80_000);
        for (var second = 0; second < 3; second++) await live.RunSecondAsync();
        Send(live, 80_000, 1_000);
        for (var second = 0; second < 12; second++) await live.RunSecondAsync();

        var alarm = (await live.Host.StateAsync("large")).Alarms[0];
        Assert.Equal(StreamAlarm.OutOfMemory, alarm.Kind);
        Assert.Contains("This one is the largest", alarm.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(live.Host.Runtime.Workers.All, worker => worker.Place.Stream == "large" && worker.IsLoaded);
        Assert.Equal(["81000"], await live.ReadAsync("small", "n"));

        budget = new MemoryBudget(8 * Budget, spillBytes: 0);
        await live.KillAsync();
        await live.FlushAsync("large");

        Assert.Equal(81_000, (await live.ReadAsync("large", "n")).Count);
        Assert.Empty((await live.Host.StateAsync("large")).Alarms);
    }

    [Theory]
    [InlineData("much")]
    [InlineData("1MB")]
    public void Setting_ThatIsNoUsableSize_IsRejected(string value) => Assert.Contains(
        "at least 128MB",
        Assert.Throws<InvalidOperationException>(() => MemoryBudget.Read(
            new ConfigurationBuilder().AddInMemoryCollection([new(MemoryBudget.Setting, value)]).Build())).Message,
        StringComparison.Ordinal);

    private static async Task DefineAsync(LiveViewBed live)
    {
        await live.DefineSourceAsync();
        await live.DefineViewAsync("large", Large);
        await live.DefineViewAsync("small", Small);
    }

    private static void Send(LiveViewBed live, int first, int count)
    {
        foreach (var chunk in Enumerable.Range(first, count).Chunk(1_000))
            live.Bed.Hubs.Append("trades", 0, $"[{string.Join(',', chunk.Select(key => $$"""{"k":"{{key}}"}"""))}]");
    }
}
