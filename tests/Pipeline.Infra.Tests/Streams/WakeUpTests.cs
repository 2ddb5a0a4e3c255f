using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Billing;

/// <summary>On Azure, streams rest while nothing is due. A wake-up that goes wrong changes the timing, and never a result.</summary>
[Collection(nameof(SimulatedClock))]
[Trait("Tier", "Full")]
public sealed class WakeUpTests
{
    private const string Totals = "select k, count(*) as n, sum(v) as total from s group by k";
    private const string Minutes = "select k, window_start, count(*) as n from s group by k, tumble(time, interval '1 minute')";

    private static readonly Dictionary<string, Mishaps> s_mishaps = new()
    {
        ["none"] = new(),
        ["lost"] = new(Lost: 0.5),
        ["doubled"] = new(Doubled: 0.5),
        ["cold"] = new(Cold: 1),
        ["killed"] = new(Killed: 0.02),
        ["failed"] = new(Failed: 0.1),
        ["all"] = new(Lost: 0.2, Doubled: 0.2, Cold: 0.2, Killed: 0.01, Failed: 0.02),
    };

    [Theory]
    [InlineData(false, "all")]
    [LongData(true, "all")]
    [LongData(false, "none")]
    [LongData(false, "lost")]
    [LongData(false, "doubled")]
    [LongData(false, "cold")]
    [LongData(false, "killed")]
    [LongData(false, "failed")]
    [LongData(true, "none")]
    [LongData(true, "lost")]
    [LongData(true, "doubled")]
    [LongData(true, "cold")]
    [LongData(true, "killed")]
    [LongData(true, "failed")]
    public Task Views_AfterMishaps_EqualTheirEvents_AndRest(bool inRounds, string mishaps) => RunAsync(inRounds, async (app, random) =>
    {
        await app.DefineViewAsync("totals", Totals, new JsonObject { ["key"] = new JsonArray("k") });
        await app.DefineViewAsync("minutes", Minutes);
        await app.DefineViewAsync("large", "select k, v from s where v >= 50");
        await app.DefineViewAsync("counted", "select k, count(*) as n from large group by k");
        await app.DefineViewAsync("shares", "select k, t.n - c.n as small from totals t join counted c using (k)");
        app.Start();
        app.Mishaps = s_mishaps[mishaps];
        var sent = new List<(string Key, long Value, int Minute)>();

        // Single events, short bursts and a steady flow, with rests in between.
        foreach (var (events, gap, rest) in new[] { (1, 0, 70), (6, 0.01, 4), (50, 0.3, 45), (3, 5, 100), (8, 0.1, 0) })
        {
            for (var i = 0; i < events; i++)
            {
                sent.Add(($"k{random.Next(5)}", random.Next(100), app.Clock.GetUtcNow().Minute));
                app.Send(random.Next(2), sent[^1].Key, sent[^1].Value);
                await app.DelayAsync(TimeSpan.FromSeconds(gap));
            }

            await app.DelayAsync(TimeSpan.FromSeconds(rest));
        }

        await app.DelayAsync(TimeSpan.FromMinutes(1));
        app.Mishaps = new();
        await app.DelayAsync(TimeSpan.FromMinutes(5));

        var keys = sent.GroupBy(one => one.Key).OrderBy(own => own.Key, StringComparer.Ordinal).ToList();
        Assert.Equal(
            keys.Select(own => $"{own.Key} {own.Count()} {own.Sum(one => one.Value)}"),
            await app.ReadAsync("totals", "concat_ws(' ', k, n, total)"));
        Assert.Equal(
            sent.CountBy(one => $"{one.Key} {one.Minute}").Select(one => $"{one.Key} {one.Value}").Order(StringComparer.Ordinal),
            await app.ReadAsync("minutes", "concat_ws(' ', k, minute(window_start), n)"));
        Assert.Equal(
            keys.Where(own => own.Any(one => one.Value >= 50)).Select(own => $"{own.Key} {own.Count(one => one.Value < 50)}"),
            await app.ReadAsync("shares", "concat_ws(' ', k, small)"));
        await AssertRestsAsync(app, TimeSpan.FromMinutes(3));
        if (mishaps == "none") Assert.Multiple(() => Assert.Empty(app.Meter.Outside), () => Assert.Empty(app.Warnings));
    });

    [Theory]
    [InlineData(false)]
    [LongData(true)]
    public Task Windows_AndTimeouts_WakeTheirStreamsWhenDue_AndNotBefore(bool inRounds) => RunAsync(inRounds, async (app, _) =>
    {
        await app.DefineViewAsync("hours", "select k, window_start, count(*) as n from s group by k, tumble(time, interval '1 hour')");
        await app.DefineViewAsync("above", "select window_start, sum(n) as n from hours group by window_start");
        await app.DefineViewAsync("unanswered", """
            select a.k from s a left join s b on b.k = a.k and b.v = 1 and b.time between a.time and a.time + interval '2 minutes'
            where a.v = 0 and b.k is null
            """);
        app.Start();
        app.Send(0, "answered", 0);
        app.Send(1, "open", 0);
        await app.DelayAsync(TimeSpan.FromSeconds(20));
        app.Send(0, "answered", 1);

        await app.DelayAsync(TimeSpan.FromSeconds(90));
        Assert.Empty(await app.ReadAsync("unanswered", "k"));
        await app.DelayAsync(TimeSpan.FromSeconds(90));
        Assert.Equal(["open"], await app.ReadAsync("unanswered", "k"));

        await app.DelayAsync(TimeSpan.FromMinutes(5));
        await AssertRestsAsync(app, TimeSpan.FromMinutes(50));
        Assert.Empty(await app.ReadAsync("hours", "n"));
        await app.DelayAsync(TimeSpan.FromMinutes(3));
        Assert.Equal(["1", "2"], await app.ReadAsync("hours", "n"));
        Assert.Equal(["3"], await app.ReadAsync("above", "n::bigint"));
        await app.DelayAsync(TimeSpan.FromMinutes(2));
        await AssertRestsAsync(app, TimeSpan.FromMinutes(5));
        Assert.Multiple(() => Assert.Empty(app.Meter.Outside), () => Assert.Empty(app.Warnings));
    });

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task Backlog_OfANewView_IsReadInsideInvocations(bool inRounds) => RunAsync(inRounds, async (app, _) =>
    {
        const int Events = 60_000;
        app.Start();
        for (var i = 0; i < Events; i++) app.Send(0, $"k{i % 3}", 1);
        await app.DelayAsync(TimeSpan.FromMinutes(1));

        await app.DefineViewAsync("totals", Totals);
        await app.DefineViewAsync("everything", "select sum(n) as n from totals");
        await app.DelayAsync(TimeSpan.FromMinutes(4));

        Assert.Equal([Events.ToString(CultureInfo.InvariantCulture)], await app.ReadAsync("everything", "n::bigint"));
        await AssertRestsAsync(app, TimeSpan.FromMinutes(2));
        Assert.Multiple(() => Assert.Empty(app.Meter.Outside), () => Assert.Empty(app.Warnings));
    });

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task Stream_PausedFlushedAndReplacedInAFlow_CountsEachEventOnce(bool inRounds) => RunAsync(inRounds, async (app, _) =>
    {
        await app.DefineViewAsync("totals", Totals);
        app.Start();
        var sending = SendAsync(seconds: 150);

        await app.DelayAsync(TimeSpan.FromSeconds(40));
        await SetStatusAsync(StreamStatus.Paused);
        await app.DelayAsync(TimeSpan.FromSeconds(15));
        var paused = await app.ReadAsync("totals", "n");
        await app.DelayAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(paused, await app.ReadAsync("totals", "n"));
        await SetStatusAsync(StreamStatus.Running);
        await app.DelayAsync(TimeSpan.FromSeconds(20));
        var sent = app.Meter.Sum(Item.HubEvents, app.Hub);
        await app.RequestAsync("Flush", (on, ct) => on.Runtime.CatchUpAsync("totals", ct));
        Assert.InRange(int.Parse(Assert.Single(await app.ReadAsync("totals", "n")), CultureInfo.InvariantCulture), sent, 300);
        await app.DelayAsync(TimeSpan.FromSeconds(10));
        await app.DefineViewAsync("totals", "select k, count(*) as n, sum(v) as total, max(v) as most from s group by k");
        await sending;
        await app.DelayAsync(TimeSpan.FromMinutes(3));

        Assert.Equal(["300 299"], await app.ReadAsync("totals", "concat_ws(' ', n, most)"));
        await AssertRestsAsync(app, TimeSpan.FromMinutes(2));
        Assert.Empty(app.Meter.Outside);

        Task SetStatusAsync(StreamStatus status) => app.RequestAsync(
            "SetStatus", (on, ct) => on.Services.GetRequiredService<StreamService>().SetStatusAsync("totals", status, ct));

        async Task SendAsync(int seconds)
        {
            for (var i = 0; i < 2 * seconds; i++)
            {
                app.Send(i, "k", i);
                await app.DelayAsync(TimeSpan.FromSeconds(0.5));
            }
        }
    });

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task Results_ThatChangeWithoutAnEvent_WakeTheirStreams(bool inRounds) => RunAsync(inRounds, async (app, _) =>
    {
        await app.WriteDatasetAsync("names", "select 'a' as k, 'first' as name");
        await app.DefineSourceAsync("timeless", $""" "hub": "{app.Hub}" """);
        await app.DefineViewAsync("totals", Totals);
        await app.DefineViewAsync("named", "select name, n from totals join names using (k)");
        await app.DefineViewAsync("recent", "select count(*) as n from s where time > now() - interval '4 minutes' group by k");
        await app.DefineViewAsync(
            "expiring", "select k, count(*) as n from timeless group by k",
            new JsonObject { ["state"] = new JsonObject { ["ttl"] = "4m" } });
        app.Start();
        app.Send(0, "a", 1);
        await app.DelayAsync(TimeSpan.FromMinutes(3));
        Assert.Equal(["first", "1", "1"], await ReadAllAsync());

        await app.WriteDatasetAsync("names", "select 'a' as k, 'second' as name");
        await app.DelayAsync(TimeSpan.FromMinutes(3));

        Assert.Equal(["second"], await ReadAllAsync());
        Assert.Multiple(() => Assert.Empty(app.Meter.Outside), () => Assert.Empty(app.Warnings));

        async Task<List<string>> ReadAllAsync() =>
            [.. await app.ReadAsync("named", "name"), .. await app.ReadAsync("recent", "n"), .. await app.ReadAsync("expiring", "n")];
    });

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task Topic_WhichHasNoTrigger_IsPolled_AndFollowedWhileAnAlertWaits(bool inRounds) => RunAsync(inRounds, async (app, _) =>
    {
        await app.DefineSourceAsync("topic", """ "kafka": "main", "topic": "t" """);
        await app.DefineViewAsync("totals", "select k, count(*) as n from topic group by k");
        app.Start();
        app.Send(0, "a", 1, "kafka/main/t");
        await app.DelayAsync(TimeSpan.FromMinutes(4));
        Assert.Equal(["1"], await app.ReadAsync("totals", "n"));
        await AssertRestsAsync(app, TimeSpan.FromMinutes(2));
        Assert.InRange(app.Meter.Sum(Item.Seconds, "StreamTick"), 0, 3);

        await app.DefineAlertAsync("totals", "n = 81");
        for (var i = 0; i < 80; i++)
        {
            await app.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Empty(app.Objects.Paths(AlertStore.Container));
            app.Send(i, "a", 1, "kafka/main/t");
        }

        await app.DelayAsync(TimeSpan.FromSeconds(inRounds ? 2 : 6));
        Assert.NotEmpty(app.Objects.Paths(AlertStore.Container));
        Assert.Multiple(() => Assert.Empty(app.Meter.Outside), () => Assert.Empty(app.Warnings));
    });

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task Table_ThatIsSlow_HoldsUpNoOtherView(bool inRounds) => RunAsync(inRounds, async (app, _) =>
    {
        await app.DefineViewAsync("slow", "select k, v from s");
        await app.DefineViewAsync("rows", "select v from s");
        app.Start();
        await app.DelayAsync(TimeSpan.FromMinutes(2));
        app.SlowTable = "slow";

        for (var sent = 1; sent <= 4; sent++)
        {
            app.Send(0, "a", sent);
            await app.DelayAsync(TimeSpan.FromSeconds(inRounds ? 25 : 70));
            Assert.Equal(sent, (await app.ReadAsync("rows", "v")).Count);
        }

        app.SlowTable = null;
        await app.DelayAsync(TimeSpan.FromMinutes(4));
        Assert.Equal(["1", "2", "3", "4"], await app.ReadAsync("slow", "v"));
    });

    [Fact]
    [Trait("Tier", "Long")]
    public Task Round_ForAnAlertWithALatency_StaysThroughARest() => RunAsync(inRounds: true, async (app, _) =>
    {
        await app.DefineViewAsync("totals", Totals, new JsonObject { ["latency"] = "1s" });
        await app.DefineAlertAsync("totals", "n = 1");
        app.Start();
        await app.DelayAsync(TimeSpan.FromMinutes(3));
        await app.DelayAsync(TimeSpan.FromSeconds(12 - (app.Clock.GetUtcNow().Second % 10)));

        // The next firing is seven seconds away, or more.
        app.Send(0, "a", 1);
        await app.DelayAsync(TimeSpan.FromSeconds(4));

        Assert.NotEmpty(app.Objects.Paths(AlertStore.Container));
    });

    [Fact]
    public Task Tick_ThatComesAfterARound_DoesNotMakeTheNextDeliverySkipThePartition() => RunAsync(inRounds: false, async (app, _) =>
    {
        await app.DefineViewAsync("rows", "select v from s");
        await app.DefineViewAsync("others", "select k, v from s");

        await app.RequestAsync("StreamHub1", async (on, ct) =>
        {
            for (var sent = 0; sent < 2; sent++)
            {
                app.Send(0, "a", sent);
                await on.Runtime.ProcessAsync(app.Hub, 0, await app.ReceiveAsync(app.Hub, 0, sent, ct), ct);
                var resting = on.Runtime.Workers.All.Single(worker => worker.Place is { Stream: "rows", Partition: 0 });
                await Assert.ThrowsAsync<PartitionInterruptedException>(() => resting.TickAsync(ct));
            }
        });

        Assert.Equal(["0", "1"], await app.ReadAsync("rows", "v"));
    });

    // No partition has an owner, and none is loaded or written for some time.
    private static async Task AssertRestsAsync(FlexApp app, TimeSpan time)
    {
        using var leases = new PartitionLeases(app.Objects, app.Clock);
        var streams = (await new DefinitionStore(app.Objects).ReadAllAsync(default)).Definitions;
        var current = (await leases.ListAsync(default)).Leases
            .Where(lease => streams.Any(one => lease.Key.StartsWith($"_lease.{one.Name}.{one.Generation}.", StringComparison.Ordinal)));
        Assert.All(current, lease => Assert.True(lease.Value.Lease is { Owner: null, Note: not null }, lease.Key));
        app.Meter.Reset();
        await app.DelayAsync(time);
        Assert.Equal(0, app.Meter.Sum(Item.Writes, "PUT leases") + app.Meter.Sum(Item.Writes, "PUT stream-state"));
        Assert.Equal(0, app.Meter.Sum(Item.Seconds, "StreamHub1") + app.Meter.Sum(Item.Seconds, "StreamShuffle"));
    }

    private static Task<bool> RunAsync(bool inRounds, Func<FlexApp, Random, Task> test)
    {
        var (clock, settings, seed) = (new SimulatedClock(), Workload.Settings(inRounds), TestTier.Seed(1));
        return clock.RunAsync(async () =>
        {
            await using var app = new FlexApp(clock, settings, partitions: 2, seed);
            await app.DefineSourceAsync();
            await test(app, new Random(seed));
            return true;
        });
    }
}
