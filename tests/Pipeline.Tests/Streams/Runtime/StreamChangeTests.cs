using System.Globalization;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>A stream that is paused, replayed, changed or removed: what it has counted stays counted, and nothing is missed.</summary>
[Trait("Tier", "Full")]
public abstract class StreamChangeTests(bool hasLeases) : IDisposable
{
    private readonly StreamBed _bed = new(1, hasLeases);

    public void Dispose()
    {
        _bed.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Pause_LetsTheHubGoOn_ResumeReadsWhatWasMissed()
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        _bed.Trades(new Random(1), 100);
        await host.DeliverAsync(0, 0, 50);

        await host.Streams.SetStatusAsync("bars", StreamStatus.Paused, default);
        await host.DeliverAsync(0, 50, 50);
        _bed.Flush();
        await host.DeliverAsync(0, 100, 1);
        Assert.Empty(_bed.Sink.Rows(generation: 2));
        Assert.True((await host.StateAsync("bars")).Lag > 40);
        await host.Streams.SetStatusAsync("bars", StreamStatus.Running, default);
        await host.TickAsync();

        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
        Assert.Equal(0, (await host.StateAsync("bars")).Lag);
    }

    [Fact]
    public async Task Rewind_ToTheStart_MakesAllResultsAgain()
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        _bed.Trades(new Random(1), 100);
        _bed.Flush();
        await host.DeliverAsync(0, 0, 101);

        var view = await host.RewindAsync("bars", "\"earliest\"");
        await host.TickAsync();

        Assert.Equal(2, view!.Generation);
        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows(generation: 2));
        Assert.Equal((2, null), (Assert.Single(_bed.Sink.Resets).Origin.Generation, _bed.Sink.Resets[0].From));
        Assert.DoesNotContain(await _bed.ListAsync("stream-state"), path => path.StartsWith("bars/1/", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("\"2026-01-31T12:02:20Z\"", 0)]
    [InlineData("{ \"0\": 5 }", 0)]
    [InlineData("\"2026-01-31T12:02:20Z\"", -700_000_020)] // what happened lies decades before it came to the hub
    [InlineData("{ \"0\": 5 }", 3_000)] // and here ahead of it
    public async Task Rewind_ToAPlace_MakesTheWindowsAgainThatItHasAllEventsOf(string to, int moved)
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        for (var minute = 0; minute < 5; minute++)
        {
            _bed.Trade(0, minute, "S1", 1, moved + minute * 60 + 15);
            _bed.Time.Advance(TimeSpan.FromSeconds(30));
            _bed.Trade(0, minute, "S1", 1, moved + minute * 60 + 45);
            _bed.Time.Advance(TimeSpan.FromSeconds(30));
        }
        _bed.Flush();
        await host.DeliverAsync(0, 0, 11);

        // Half of the third minute's events are before this: that window stays as it was.
        var first = _bed.Time.Start.AddSeconds(moved);
        await host.RewindAsync("bars", to);
        await host.TickAsync();

        Assert.Equal(new[] { 3, 4 }.Select(minute => string.Create(CultureInfo.InvariantCulture, $"[\"S1\",\"{first.AddMinutes(minute):yyyy-MM-dd HH:mm:ss}\",2]")), _bed.Sink.Rows(generation: 2));
        Assert.Equal(Micros.Of(first.AddSeconds(135)) + 1, Assert.Single(_bed.Sink.Resets).From);
    }

    [Theory]
    [InlineData(0, 10)]
    [InlineData(7, 3)]
    public async Task Rewind_ToASequenceNumber_BeginsWithThatEvent(int sequence, int events)
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec("select id from trades"));
        for (var i = 0; i < 10; i++)
            _bed.Trade(0, i, "S1", 1, i);
        await host.DeliverAsync(0, 0, 10);
        _bed.Time.Advance(TimeSpan.FromMinutes(1));

        await host.RewindAsync("bars", $$"""{ "0": {{sequence}} }""");
        await host.TickAsync();

        Assert.Equal(events, _bed.Sink.Rows(generation: 2).Count);
    }

    [Fact]
    public async Task Put_OtherQuery_GoesOnBehindTheEventsThatTheOldOneHasSeen()
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec("select id from trades"));
        for (var i = 0; i < 10; i++)
            _bed.Trade(0, i, "S1", 1, i);
        await host.DeliverAsync(0, 0, 6);

        await host.PutAsync("bars", StreamBed.Spec("select id, symbol from trades"));
        await host.DeliverAsync(0, 3, 7);

        Assert.Equal(6, _bed.Sink.Rows(generation: 1).Count);
        Assert.Equal(["""[6,"S1"]""", """[7,"S1"]""", """[8,"S1"]""", """[9,"S1"]"""], _bed.Sink.Rows(generation: 2));
        Assert.Empty(_bed.Sink.Resets);
    }

    [Theory]
    [InlineData("select symbol, window_start,  count(*) as n from trades group by symbol, tumble(time, interval '1 minute')", "It keeps its open windows.", 1)]
    [InlineData("select symbol, window_start, count(*) as n from trades group by symbol, tumble(time, interval '1 minute') having count(*) > 1", "It keeps its open windows.", 1)]
    [InlineData("select symbol, window_start, count(distinct id) as n from trades group by symbol, tumble(time, interval '1 minute')", "It restarts at the first event of its oldest open window.", 2)]
    public async Task Put_OtherQuery_LosesNoEventOfAnOpenWindow(string query, string change, int generation)
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        for (var i = 0; i < 10; i++)
            _bed.Trade(0, i, "S1", 1, i * 10);
        await host.DeliverAsync(0, 0, 5);
        await host.DeliverAsync(0, 5, 5);

        var spec = StreamBed.Spec(query, StreamBed.Local);
        Assert.Equal(change, await host.PutAsync("bars", spec, isTrial: true));
        Assert.Equal(1, (await host.StateAsync("bars")).Generation);
        Assert.Equal(change, await host.PutAsync("bars", spec));
        _bed.Trade(0, 10, "S1", 1, 110);
        _bed.Trade(0, 11, "S1", 1, 130);
        await host.DeliverAsync(0, 10, 2);

        Assert.Equal(generation, (await host.StateAsync("bars")).Generation);
        Assert.Contains("""["S1","2026-01-31 12:00:00",6]""", _bed.Sink.Rows(generation: 1));
        Assert.DoesNotContain("""["S1","2026-01-31 12:00:00",6]""", _bed.Sink.Rows(generation: 2));
        Assert.Contains("""["S1","2026-01-31 12:01:00",5]""", _bed.Sink.Rows(generation));
    }

    [Fact]
    public async Task Put_OtherQueryOfSessions_BeginsAgainWithTheOldestOne()
    {
        await using var host = _bed.Host();
        const string Query = "select symbol, {0} as n from trades group by symbol, session(time, interval '30 seconds')";
        await host.PutAsync("bursts", StreamBed.Spec(string.Format(CultureInfo.InvariantCulture, Query, "count(*)"), StreamBed.Local));
        // One session is over, one goes on since, and a short one was within it.
        (string Symbol, int Second)[] trades = [("A", 0), ("A", 10), ("B", 60), ("C", 70), ("B", 80), ("B", 100), ("B", 120)];
        foreach (var (index, (symbol, second)) in trades.Index())
        {
            _bed.Trade(0, index, symbol, 1, second);
            await host.DeliverAsync(0, index, 1);
        }

        await host.PutAsync("bursts", StreamBed.Spec(string.Format(CultureInfo.InvariantCulture, Query, "count(distinct id)"), StreamBed.Local));
        _bed.Trade(0, 7, "B", 1, 140);
        await host.Runtime.FlushAsync("bursts", default);

        Assert.Equal(["""["A",2]""", """["C",1]"""], _bed.Sink.Rows(generation: 1));
        Assert.Equal(["""["B",5]""", """["C",1]"""], _bed.Sink.Rows(generation: 2));
    }

    [Theory]
    [InlineData("\"2026-01-31T12:01:15Z\"")]
    [InlineData("{ \"0\": 7 }")]
    [InlineData("{ \"1\": 0 }")]
    [InlineData("\"now\"")]
    public async Task Rewind_WhileAWindowIsOpen_MakesThatOneWhole(string to)
    {
        using var bed = new StreamBed(partitions: 2, hasLeases);
        await using var host = bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        for (var i = 0; i < 9; i++)
        {
            bed.Trade(0, i, "S1", 1, i * 10);
            bed.Time.Advance(TimeSpan.FromSeconds(10));
        }
        await host.DeliverAsync(0, 0, 9);
        Assert.Equal(["""["S1","2026-01-31 12:00:00",6]"""], bed.Sink.Rows());

        await host.RewindAsync("bars", to);
        bed.Flush();
        await host.TickAsync();

        Assert.Equal(["""["S1","2026-01-31 12:01:00",3]"""], bed.Sink.Rows(generation: 2));
    }

    [Theory]
    [InlineData("\"2030-01-01T00:00:00Z\"", "/to", "is in the future")]
    [InlineData("{ \"9\": 1 }", "/to/9", "no partition 9")]
    [InlineData("{ \"0\": 12 }", "/to/0", "no event 12 yet. Its last event is 9")]
    public async Task Rewind_ToAPlaceThatIsNotThere_IsRefused(string to, string pointer, string says)
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec("select id from trades"));
        for (var i = 0; i < 10; i++)
            _bed.Trade(0, i, "S1", 1, i);

        var fault = Assert.Single((await Assert.ThrowsAsync<Pipeline.Api.SpecException>(() => host.RewindAsync("bars", to))).Faults);

        Assert.Equal(pointer, fault.Pointer);
        Assert.Contains(says, fault.Detail, StringComparison.Ordinal);
        Assert.Equal(1, (await host.StateAsync("bars")).Generation);
    }

    [Theory]
    [InlineData("select id from trades", "It starts with the next events of the new hub.")]
    [InlineData(StreamBed.Bars, "It closes its open windows and starts with the next events of the new hub.")]
    public async Task Put_OtherHub_ReadsItsEventsFromTheirOwnNumbers(string query, string change)
    {
        await using var host = _bed.Host();
        var spec = StreamBed.Spec(query, query == StreamBed.Bars ? StreamBed.Local : "").Replace("\"from\": \"earliest\",", "", StringComparison.Ordinal);
        await host.PutAsync("rows", spec.Replace("trades", "events", StringComparison.Ordinal));
        for (var i = 0; i < 50; i++)
            _bed.Trade(0, i, "S1", 1, i, hub: "events");
        await host.TickAsync();

        Assert.Equal(change, await host.PutAsync("rows", spec));
        for (var i = 0; i < 10; i++)
            _bed.Trade(0, i, "S1", 1, i);
        _bed.Flush();
        await host.TickAsync();

        string[] Of(int count) => query == StreamBed.Bars ? [$"""["S1","2026-01-31 12:00:00",{count}]"""] : [.. Enumerable.Range(0, count).Select(i => $"[{i}]").Order(StringComparer.Ordinal)];
        Assert.Equal(Of(50), _bed.Sink.Rows(generation: 1));
        Assert.Equal(Of(10), _bed.Sink.Rows(generation: 2).Except(["[-1]"]));
    }

    [Fact]
    public async Task Put_ASinkHubThatIsNotThere_IsRefused()
    {
        await using var host = _bed.Host();
        _bed.Hubs.Unreachable = "nohub";

        var fault = await Assert.ThrowsAsync<EventHubException>(() => host.PutAsync("ids", StreamBed.Spec("select id from trades").Replace("\"record\": \"all\"", "\"hub\": \"nohub\"", StringComparison.Ordinal)));

        Assert.Contains("'nohub'", fault.Message, StringComparison.Ordinal);
        Assert.Null(await host.Streams.FindAsync("ids", default));
    }

    [Fact]
    public async Task Put_OtherSinksOnly_KeepsTheStateOfOpenWindows()
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        _bed.Trade(0, 1, "S1", 1, 0);
        await host.DeliverAsync(0, 0, 1);

        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local + """, "state": { "maxKeys": 500 }"""));
        _bed.Flush();
        await host.DeliverAsync(0, 1, 1);

        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows(generation: 1));
    }

    [Fact]
    public async Task Put_FromNow_TakesNoEventsOfBefore()
    {
        _bed.Trade(0, 1, "S1", 1, 0);
        _bed.Time.Advance(TimeSpan.FromSeconds(1));
        await using var host = _bed.Host();
        await host.PutAsync("ids", StreamBed.Spec("select id from trades").Replace("\"from\": \"earliest\",", "", StringComparison.Ordinal));
        _bed.Trade(0, 2, "S1", 1, 0);
        _bed.Trade(0, 3, "S1", 1, 0);

        await host.DeliverAsync(0, 2, 1);
        await host.TickAsync();

        Assert.Equal(["[2]", "[3]"], _bed.Sink.Rows());
    }

    [Fact]
    public async Task Delete_RemovesTheStreamAndItsState()
    {
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        _bed.Trades(new Random(1), 20);
        await host.DeliverAsync(0, 0, 20);

        Assert.True(await host.Streams.DeleteAsync("bars", default));

        Assert.Empty(await _bed.ListAsync("stream-state"));
        Assert.Null(await host.Streams.StateAsync("bars", default));
        Assert.False(await host.Streams.DeleteAsync("bars", default));
        await host.DeliverAsync(0, 0, 20);
        Assert.Empty(await _bed.ListAsync("stream-state"));
    }

    [Theory]
    [InlineData("select distinct symbol from trades", "/query")]
    [InlineData("select symbo from trades", "/query")]
    [InlineData("select * from read_csv('/etc/passwd')", "/query")]
    public async Task Put_QueryThatCannotRun_SaysWhy(string query, string pointer)
    {
        await using var host = _bed.Host();
        var fault = Assert.Single((await Assert.ThrowsAsync<SpecException>(() => host.PutAsync("bars", StreamBed.Spec(query)))).Faults);
        Assert.Equal(pointer, fault.Pointer);
    }

    [Fact]
    public async Task Put_SinkOfNoKind_OffersTheNearest()
    {
        await using var host = _bed.Host();
        var json = StreamBed.Spec(StreamBed.Bars).Replace("\"record\"", "\"recrd\"", StringComparison.Ordinal);
        var fault = Assert.Single((await Assert.ThrowsAsync<SpecException>(() => host.PutAsync("bars", json))).Faults);
        Assert.Equal("/sinks/0", fault.Pointer);
        Assert.Contains("Did you mean 'record'?", fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rewind_AnotherHostStillAtWorkOnTheOldGeneration_BringsNothingOfThatBack()
    {
        await using var one = _bed.Host();
        await using var other = _bed.Host();
        await one.PutAsync("ids", StreamBed.Spec("select id from trades"));
        for (var i = 0; i < 4; i++)
            _bed.Trade(0, i, "S1", 1, i);
        await other.DeliverAsync(0, 0, 3);

        await one.RewindAsync("ids", "\"earliest\"");
        // It looks for changes once a second, and has not yet.
        await Assert.ThrowsAsync<StreamFencedException>(() => other.DeliverAsync(0, 3, 1));
        Assert.DoesNotContain("ids/1/input-0/state.json", await _bed.ListAsync("stream-state"));
        _bed.Time.Advance(TimeSpan.FromSeconds(2));
        await other.DeliverAsync(0, 3, 1);
        await other.TickAsync();

        Assert.Equal(["[0]", "[1]", "[2]"], _bed.Sink.Rows(generation: 1));
        Assert.Equal(["[0]", "[1]", "[2]", "[3]"], _bed.Sink.Rows(generation: 2));
    }

    [Fact]
    public async Task Rewind_RowsOfASenderWhoseClockIsAhead_LosesNone()
    {
        await using var host = _bed.Host();
        await host.PutAsync("ids", StreamBed.Spec("select id from trades").Replace("\"record\": \"all\"", "\"dataset\": \"ids\"", StringComparison.Ordinal));
        for (var i = 0; i < 10; i++)
        {
            _bed.Trade(0, i, "S1", 1, i == 2 ? 3_600 : i);
            await host.DeliverAsync(0, i, 1);
            _bed.Time.Advance(TimeSpan.FromMinutes(1));
        }

        await host.RewindAsync("ids", "\"2026-01-31T12:06:30Z\"");
        await host.TickAsync();

        // The commit that holds the first event of the replay stays: it might hold others.
        Assert.Equal("0,1,2,3,4,5,6,7,7,8,9".Split(','), (await DatasetFetcher.ReadAsync(_bed.Store, "ids", "id")).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Put_OtherQueryBeforeAReplayHasBegun_BeginsWhereThatWasToBegin()
    {
        await using var host = _bed.Host();
        await host.PutAsync("ids", StreamBed.Spec("select id from trades"));
        for (var i = 0; i < 6; i++)
            _bed.Trade(0, i, "S1", 1, i);
        await host.DeliverAsync(0, 0, 6);
        _bed.Time.Advance(TimeSpan.FromMinutes(1));

        await host.RewindAsync("ids", """{ "0": 4 }""");
        await host.PutAsync("ids", StreamBed.Spec("select id, symbol from trades"));
        await host.TickAsync();

        Assert.Equal(["""[4,"S1"]""", """[5,"S1"]"""], _bed.Sink.Rows(generation: 3));
    }

    [Fact]
    public async Task Put_AfterDelete_BeginsAGenerationThatNoReceiverHasSeen()
    {
        await using var host = _bed.Host();
        await host.PutAsync("ids", StreamBed.Spec("select id from trades"));
        _bed.Trade(0, 1, "S1", 1, 0);
        await host.DeliverAsync(0, 0, 1);
        await host.RewindAsync("ids", "\"earliest\"");

        await host.Streams.DeleteAsync("ids", default);
        await host.PutAsync("ids", StreamBed.Spec("select id + 10 as id from trades"));
        await host.TickAsync();

        Assert.Equal(["[11]"], _bed.Sink.Rows(generation: 3));
    }

    [Trait("Tier", "Long")]
    public sealed class InOneProcess() : StreamChangeTests(hasLeases: false);

    [Trait("Tier", "Full")]
    public sealed class WithLeases() : StreamChangeTests(hasLeases: true);
}
