using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Tests.Streams.Cost;

/// <summary>What a view costs follows its events, and not its age.</summary>
[Trait("Tier", "Full")]
public sealed class SteadyFlowTests : IAsyncLifetime
{
    private const string Totals = "select k, count(*) as n, sum(v) as total from s group by k";

    private int _sent;

    private LiveViewBed Live { get; } = new();

    public async ValueTask InitializeAsync() => await Live.DefineSourceAsync();

    public async ValueTask DisposeAsync() => await Live.DisposeAsync();

    [Theory]
    [InlineData(null, 4_000)]
    [LongData("k", 14_000)]
    public async Task View_At100EventsASecond_WritesLittle_AndHasItsRowsWithinTenSeconds(string? key, int maxWritesAnHour)
    {
        const int Seconds = 48;
        await Live.DefineViewAsync("v", Totals, key);
        await RunAsync(seconds: 24);
        var writes = 0;
        Live.Bed.Store.After = call => Task.FromResult(Interlocked.Add(ref writes, call.Method == "PUT" ? 1 : 0));

        for (var second = 0; second < Seconds; second++)
        {
            await RunAsync(seconds: 1);
            Assert.InRange(await CountAsync(), _sent - 900, _sent);
        }

        Assert.InRange(writes * 3600 / Seconds, 1, maxWritesAnHour);
        for (var second = 0; second < 20; second++) await Live.RunSecondAsync();
        Assert.Equal(_sent, await CountAsync());
        Assert.All((await Live.Host.StateAsync("v")).Partitions, partition => Assert.Equal(0, partition.Pending));
    }

    [Fact]
    public async Task Messages_ThatTheShuffleHeldWhenItDied_AreReadAgain_WithoutAnotherEvent()
    {
        await Live.DefineViewAsync("v", Totals);
        await RunAsync(seconds: 12);
        var before = await CountAsync();
        Live.Bed.Time.Advance(TimeSpan.FromSeconds(8));
        Send();
        await Live.DeliverAfterAsync(TimeSpan.Zero);
        await Live.Host.TickAsync();
        await Live.ShuffleAsync(maxMessages: 3);
        Assert.Equal(before, await CountAsync());

        await Live.KillAsync();
        for (var second = 0; second < 20; second++) await Live.RunSecondAsync();

        Assert.Equal(_sent, await CountAsync());
    }

    [Fact]
    public async Task Change_OfOneKey_RewritesASmallPartOfAKeyedView()
    {
        var (keys, maxBytes) = TestTier.IsLong ? (1_000_000, 400_000) : (100_000, 120_000);
        await Live.DefineViewAsync("v", Totals, key: "k");
        foreach (var (partition, chunk) in Enumerable.Range(0, keys).Chunk(1_000).Index())
            Live.Bed.Hubs.Append("trades", partition % 4, $"[{string.Join(',', chunk.Select(i => $$"""{"k":"{{KeyOf(i)}}","v":1}"""))}]");
        await Live.FlushAsync("v");
        // The first change in a partition splits its file.
        await ChangeAsync(first: 0, count: 12);
        var before = Live.Files("datasets", "v").Sum(file => file.Length);

        await ChangeAsync(first: 12, count: 8);

        Assert.InRange((Live.Files("datasets", "v").Sum(file => file.Length) - before) / 8, 1, maxBytes);
        Assert.Equal(0, await Live.Host.Get<DatasetCompactor>().PlanAsync("v", "0123456789ab", new CompactionOptions(), default));
        var counts = (await Live.ReadAsync("v", "n")).CountBy(n => n).ToDictionary();
        Assert.Equal(new Dictionary<string, int> { ["1"] = keys - 20, ["2"] = 20 }, counts);
    }

    [Theory]
    [InlineData(null)]
    [LongData("k")]
    [Trait("Tier", "Long")]
    public async Task View_AfterAWeek_RetainsNoMoreThanAfterTwoDays(string? key)
    {
        var stepsADay = TestTier.Count(24, 240);
        await Live.DefineViewAsync("v", Totals, key);
        var days = new List<(int Tombstones, int Files, long Bytes, int Log, long State)>();
        for (var step = 1; step <= 7 * stepsADay; step++)
        {
            Live.Send(step, KeyOf(_sent++ % 20), 1);
            await Live.DeliverAfterAsync(TimeSpan.FromDays(1) / stepsADay);
            await Live.TickAsync();
            if (step % (stepsADay / 24) == 0) await Live.Host.Get<DatasetCompactor>().FinishAsync("v", "0123456789ab", default);
            if (step % stepsADay > 0) continue;
            var files = Live.Files("datasets", "v").ToLookup(file => file.Directory!.Name == "_delta_log");
            days.Add((
                (await Live.TableAsync("v")).Removed.Count, files[false].Count(), files[false].Sum(file => file.Length),
                files[true].Count(), Live.Files("stream-state").Sum(file => file.Length)));
        }

        var (early, last) = (days[1], days[^1]);
        Assert.InRange(last.Tombstones, 0, 2 + (4 * stepsADay / 24));
        Assert.InRange(last.Files, 1, early.Files + 4);
        Assert.InRange(last.Bytes, 1, 2 * early.Bytes);
        Assert.InRange(last.Log, 1, Math.Max(2 * early.Log, 250));
        Assert.InRange(last.State, 1, 2 << 20);
        await Live.FlushAsync("v");
        Assert.Equal(_sent, await CountAsync());
    }

    private static string KeyOf(int number) => unchecked(number * 0x2545F4914F6CDD1DL).ToString("x16", null);

    private void Send()
    {
        for (var i = 0; i < 25; i++, _sent++) Live.Send(_sent, KeyOf(_sent * 7 % 1_000), _sent);
    }

    private async Task RunAsync(int seconds)
    {
        for (var second = 0; second < seconds; second++) await Live.RunSecondAsync(Send);
    }

    private async Task<int> CountAsync() => (await Live.ReadAsync("v", "n")).Sum(n => int.Parse(n, CultureInfo.InvariantCulture));

    private async Task ChangeAsync(int first, int count)
    {
        foreach (var number in Enumerable.Range(first, count))
        {
            Live.Send(0, KeyOf(number), 1);
            await Live.FlushAsync("v");
        }
    }
}
