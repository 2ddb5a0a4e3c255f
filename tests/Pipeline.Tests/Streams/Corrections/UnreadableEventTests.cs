using System.Text.Json.Nodes;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Corrections;

/// <summary>An unreadable event fails FLUSH until it is resent or discarded, and counts once.</summary>
public sealed class UnreadableEventTests : IAsyncLifetime
{
    private const string Half = """{"id":1,"k":"a","v":0.5,"time":"2026-01-05T00:00:20"}""";

    private readonly SalesBed _sales = new();

    public async ValueTask InitializeAsync() => await _sales.DefineSourceAsync();

    public ValueTask DisposeAsync() => _sales.DisposeAsync();

    [Fact]
    public async Task Flush_FailsFromTheFirstOne_UntilItIsDiscarded_AlsoAfterACorrectionOrARewind()
    {
        await _sales.DefineViewAsync("v", SalesBed.Minutes);
        _sales.Sell(10);
        _sales.Send(Half);
        _sales.Sell(70);

        Assert.Equal("'v': 1 event could not be read, from event 1 of partition 0 on: 'pipeline stream dead-letters v' shows why. "
            + "Correct the stream, and run 'pipeline stream dead-letters v --resend'; or accept the loss with "
            + "'pipeline stream dead-letters v --discard'.", await _sales.FlushAsync());
        Assert.Equal("dead-letters", Assert.Single((await _sales.Live.Host.StateAsync("v")).Alarms).Kind);

        await _sales.Live.Host.Streams.DiscardAsync("v", default);
        _sales.Sell(30);
        Assert.Null(await _sales.FlushAsync());
        Assert.Equal("a 0 60 2", await _sales.WindowsAsync());
        await _sales.Live.Host.RewindAsync("v", "\"earliest\"");
        Assert.Null(await _sales.FlushAsync());
    }

    [Fact]
    public async Task Resend_BeforeTheFix_CountsOnce_AndNoOtherViewGetsTheEvent()
    {
        await _sales.DefineViewAsync("events", "select count(*) as n from s");
        await _sales.DefineViewAsync("v", "select count(v) as n from s");
        _sales.Sell(10);
        _sales.Send(Half);
        Assert.NotNull(await _sales.FlushAsync());

        Assert.Equal(1, await _sales.Live.Host.Streams.DeadLetters.ResendAsync("v", default));
        Assert.NotNull(await _sales.FlushAsync());
        Assert.Equal(new StreamCounters(Events: 2, DeadLettered: 1), (await _sales.Live.Host.StateAsync("v")).Counters);
        Assert.Single((await _sales.Live.Host.Quarantine.LatestAsync("v", 10, default)).Events);

        await _sales.Live.DefineSourceAsync(JsonNode.Parse("""
            { "hub": "trades", "columns": { "id": "BIGINT", "k": "VARCHAR", "v": "DOUBLE", "time": "TIMESTAMP" }, "eventTime": "time" }
            """)!.AsObject());
        Assert.Null(await _sales.FlushAsync());
        Assert.Equal(["2"], await _sales.Live.ReadAsync("v", "n::varchar"));
        Assert.Equal(["2"], await _sales.Live.ReadAsync("events", "n::varchar"));
    }

    [Fact]
    public async Task Resend_WhoseHostDiesBeforeTheFileIsDeleted_CountsOnce()
    {
        await _sales.DefineViewAsync("v", "select k::int as n from s");
        _sales.Sell(10, "x7");
        Assert.NotNull(await _sales.FlushAsync());
        await _sales.DefineViewAsync("v", "select right(k, 1)::int as n from s");
        _sales.Live.Bed.Store.Before = call => call.IsChange && call.FullPath.StartsWith(Quarantine.Container, StringComparison.Ordinal)
            ? throw new IOException("The host is dead.") : Task.CompletedTask;
        await Assert.ThrowsAsync<IOException>(() => _sales.Live.Host.Streams.DeadLetters.ResendAsync("v", default));
        await _sales.Live.KillAsync();

        await _sales.Live.Host.Streams.DeadLetters.ResendAsync("v", default);

        Assert.Null(await _sales.FlushAsync());
        Assert.Equal(["7"], await _sales.Live.ReadAsync("v", "n::varchar"));
    }

    [Fact]
    public async Task EventWithoutATime_CountsInQueriesThatUseNone()
    {
        await _sales.DefineViewAsync("total", "select sum(v)::bigint as n from s");
        await _sales.DefineViewAsync("sales", "select v, time from s");
        await _sales.DefineViewAsync("v", SalesBed.Minutes);
        _sales.Send("""{"k":"a","v":5}""");
        _sales.Sell(10);

        Assert.StartsWith("'v': 1 event could not be read", await _sales.FlushAsync(), StringComparison.Ordinal);
        Assert.Equal(["6"], await _sales.Live.ReadAsync("total", "n::varchar"));
        Assert.Equal(["1 false", "5 true"], await _sales.Live.ReadAsync("sales", "concat_ws(' ', v, time is null)"));
    }
}
