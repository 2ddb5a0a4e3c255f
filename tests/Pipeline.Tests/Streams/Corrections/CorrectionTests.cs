using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Corrections;

/// <summary>A late event corrects its window, or is reported with the command that repairs the result.</summary>
[Trait("Tier", "Full")]
public sealed class CorrectionTests : IAsyncLifetime
{
    private readonly SalesBed _sales = new();

    public async ValueTask InitializeAsync() => await _sales.DefineSourceAsync();

    public ValueTask DisposeAsync() => _sales.DisposeAsync();

    [Fact]
    public async Task LateEvent_WithoutFlush_IsCorrectedByOneReplay_AndLaterOnesInTheState()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes);
        await RunAsync(10, 70, 50);
        Assert.Equal("a 0 60 2", await _sales.WindowsAsync());
        Assert.Equal((2, 3L, 0L), await ProgressAsync());

        await RunAsync(125, 110);

        Assert.Equal("a 0 60 2, a 60 120 2", await _sales.WindowsAsync());
        Assert.Equal((2, 5L, 0L), await ProgressAsync());
        Assert.Empty(await _sales.Live.Bed.ListAsync(Quarantine.Container));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task LateEvent_OfALongStream_NeedsOnlyTheEventsSinceItsWindow()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes, """{ "watermark": { "idle": "10s" } }""");
        for (var minute = 0; minute < 150; minute++)
        {
            _sales.Sell(60 * minute);
            await _sales.Live.FlushAsync("v");
        }

        _sales.Live.Bed.Hubs.RemoveFirst("trades", 0, 20);
        foreach (var minute in new[] { 147, 50 })
        {
            _sales.Sell(60 * minute);
            Assert.Null(await _sales.FlushAsync());
        }

        var expected = Enumerable.Range(0, 149).Select(minute => $"a {60 * minute} {(60 * minute) + 60} {(minute is 147 or 50 ? 2 : 1)}");
        Assert.Equal(string.Join(", ", expected.Order(StringComparer.Ordinal)), await _sales.WindowsAsync());
    }

    [Fact]
    public async Task LateEvent_WhoseWindowHasExpiredInTheHub_IsStored_AndFailsFlushUntilItIsDiscarded()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes);
        await RunAsync(10, 70);
        _sales.Live.Bed.Hubs.RemoveFirst("trades", 0, 1);
        var late = _sales.Sell(20);

        Assert.Equal("'v': The result lacks 1 late event, of 2026-01-05 00:00:20Z or later, because the hub no longer has the other events "
            + "of those results. A watermark.delay of 50s waits for such events. Accept the loss with "
            + "'pipeline stream dead-letters v --discard'.", await _sales.FlushAsync());
        Assert.Equal("late-events", Assert.Single((await _sales.Live.Host.StateAsync("v")).Alarms).Kind);
        Assert.Equal(late, Assert.Single((await _sales.Live.Host.Quarantine.LatestAsync("v", 10, default)).Events).Body);

        await _sales.Live.Host.Streams.DiscardAsync("v", default);
        Assert.Null(await _sales.FlushAsync());
        Assert.Equal("a 0 60 1", await _sales.WindowsAsync());
    }

    [Fact]
    public async Task LateEvent_JustAfterALongWindow_NeedsNothingOfTheHub()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes.Replace("1 minute", "1 day", StringComparison.Ordinal));
        await RunAsync(10, 86_405);
        _sales.Live.Bed.Hubs.RemoveFirst("trades", 0, 2);
        _sales.Sell(86_399);

        Assert.Null(await _sales.FlushAsync());
        Assert.Equal("a 0 86400 2", await _sales.WindowsAsync());
    }

    [Fact]
    public async Task LateEvent_AfterAnErasure_BringsNoErasedRowBack()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes);
        await RunAsync(10, 70);
        await _sales.Live.Host.Subjects.EraseAsync("v", new DataSubject([new SubjectKey("k", "a")]), default);
        _sales.Sell(20, "b");

        Assert.Contains("before an erasure", await _sales.FlushAsync(), StringComparison.Ordinal);
        Assert.Equal(1, (await ProgressAsync()).Generation);
    }

    [Fact]
    public async Task LateEvent_ThatWouldLeaveAStaleRowUnderAKey_IsReported()
    {
        await _sales.DefineViewAsync("v", $"{SalesBed.Minutes} having count(*) = 1", """{ "key": ["k", "window_start"] }""");
        _sales.SellAt(10, 70, 20);

        Assert.Matches("a sink with a key would keep the rows.* of 50s .* DROP MATERIALIZED VIEW v,", await _sales.FlushAsync());
    }

    [Fact]
    public async Task LateEvent_ThatAnAlertAboveItsViewHasMissed_IsReportedThere_UntilARewind()
    {
        await _sales.DefineViewAsync("minutes", SalesBed.Minutes);
        await _sales.DefineViewAsync(
            "v", "select k, window_start, window_end, sum(n)::bigint as n from minutes group by k, tumble(window_start, '5 minutes')");
        await _sales.Live.DefineAlertAsync("v", "n > 1");
        await RunAsync(10, 310, 370);
        _sales.Sell(320);
        Assert.Null(await _sales.FlushAsync());

        _sales.Sell(20);

        Assert.Matches("^'v': The result lacks .* a sink cannot take rows back.* rewind v --to earliest", await _sales.FlushAsync());
        await _sales.Live.Host.RewindAsync("v", "\"earliest\"");
        Assert.Null(await _sales.FlushAsync());
        Assert.Equal("a 0 300 2", await _sales.WindowsAsync());
    }

    [Fact]
    public async Task LateEvent_OfASessionWithAnAlert_CountsOnce_AndTheRewindEmitsAllThatWasEmitted()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes.Replace("tumble", "session", StringComparison.Ordinal));
        await _sales.Live.DefineAlertAsync("v", "n > 1");
        await RunAsync(10, 200);
        _sales.Sell(20);
        await _sales.Live.Host.Runtime.FlushAsync("v", default);
        Assert.Contains("lacks 1 late event,", await _sales.FlushAsync(), StringComparison.Ordinal);

        await _sales.Live.Host.RewindAsync("v", "\"earliest\"");

        Assert.Null(await _sales.FlushAsync());
        Assert.Equal("a 10 80 2, a 200 260 1", await _sales.WindowsAsync());
    }

    [Fact]
    public async Task LateEvent_WhereTheViewSaysDrop_IsDropped()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes, """{ "late": { "then": "drop" } }""");
        _sales.SellAt(10, 70, 20);

        Assert.Null(await _sales.FlushAsync());
        Assert.Equal("a 0 60 1", await _sales.WindowsAsync());
        Assert.Equal(1, (await _sales.Live.Host.StateAsync("v")).Counters.Dropped);
    }

    [Fact]
    public async Task LongerWindow_IncludesTheEventsOfTheOpenOne_AndNoPublishedSaleVanishes()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes);
        await RunAsync(10, 310, 370, 430);

        await _sales.DefineViewAsync("v", SalesBed.Minutes.Replace("1 minute", "5 minutes", StringComparison.Ordinal));
        Assert.Null(await _sales.FlushAsync());
        Assert.Equal("a 0 60 1, a 300 600 3", await _sales.WindowsAsync());

        await RunAsync(590, 610);
        Assert.Equal("a 0 60 1, a 300 600 4", await _sales.WindowsAsync());
    }

    [Theory]
    [InlineData("s")]
    [InlineData("passed")]
    public async Task Windows_AfterADowntimeOfDays_CloseWithTheirEvents(string input)
    {
        await _sales.DefineViewAsync("passed", "select k, v, time from s");
        await _sales.DefineViewAsync("v", SalesBed.Minutes.Replace("from s", $"from {input}", StringComparison.Ordinal));
        await RunAsync(10);
        await _sales.Live.KillAsync();
        _sales.Live.Bed.Time.Advance(TimeSpan.FromDays(2));
        await RunAsync();

        await RunAsync(70, 130, 190);

        Assert.Equal("a 0 60 1, a 120 180 1, a 60 120 1", await _sales.WindowsAsync());
    }

    // Long enough for a correction, and for the table to commit.
    private async Task RunAsync(params int[] seconds)
    {
        _sales.SellAt(seconds);
        for (var second = 0; second < 22; second++) await _sales.Live.RunSecondAsync();
    }

    private async Task<(int Generation, long Events, long? Lag)> ProgressAsync() =>
        await _sales.Live.Host.StateAsync("v") is var state ? (state.Generation, state.Counters.Events, state.Lag) : default;
}
