using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Datasets that a stream writes with few commits: nothing is lost or doubled, whoever stops, changes or dies in between.</summary>
public abstract class GatheringTests(bool hasLeases) : IDisposable
{
    private readonly StreamBed _bed = new(1, hasLeases);

    public void Dispose()
    {
        _bed.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Rows_OfABusyStream_AreCommittedTogether()
    {
        await using var host = _bed.Host(gathers: true);
        await PutAsync(host, "select id from trades");
        for (var i = 0; i < 20; i++) await TradeAsync(host, i);
        Assert.Equal(["0"], await RowsAsync());
        Assert.Equal(19, (await host.StateAsync("ids")).Partitions.Single().Pending);

        _bed.Time.Advance(TimeSpan.FromSeconds(10));
        await host.TickAsync();

        Assert.Equal(Enumerable.Range(0, 20).Select(i => $"{i}"), await RowsAsync());
        Assert.Equal(0, (await host.StateAsync("ids")).Partitions.Single().Pending);
        Assert.Equal(2, Versions());
    }

    [Fact]
    public async Task Rows_OfAHostThatDied_AreCommittedByTheNext()
    {
        await using (var host = _bed.Host(gathers: true))
        {
            await PutAsync(host, "select id from trades");
            for (var i = 0; i < 5; i++) await TradeAsync(host, i);
            // Whatever it does when it is disposed, a killed host does not.
            _bed.Store.Before = _ => throw new IOException("The host is dead.");
        }

        _bed.Store.Before = _ => Task.CompletedTask;
        Assert.Equal(["0"], await RowsAsync());
        await using var next = _bed.Host(gathers: true);
        await next.TickAsync();

        Assert.Equal(["0", "1", "2", "3", "4"], await RowsAsync());
    }

    [Theory]
    [InlineData("pause")]
    [InlineData("change")]
    [InlineData("delete")]
    public async Task Rows_ThatWaitWhenTheStreamStopsOrChanges_AreCommitted(string what)
    {
        await using var host = _bed.Host(gathers: true);
        await PutAsync(host, "select id from trades");
        for (var i = 0; i < 5; i++) await TradeAsync(host, i);

        if (what == "pause") await host.Streams.SetStatusAsync("ids", StreamStatus.Paused, default);
        if (what == "change") await PutAsync(host, "select id + 100 as id from trades");
        if (what == "delete") await host.Streams.DeleteAsync("ids", default);
        await host.TickAsync();

        Assert.Equal(["0", "1", "2", "3", "4"], await RowsAsync());
        await TradeAsync(host, 5);
        _bed.Time.Advance(TimeSpan.FromSeconds(10));
        await host.TickAsync();
        Assert.Equal(what == "change" ? ["0", "1", "2", "3", "4", "105"] : ["0", "1", "2", "3", "4"], await RowsAsync());
    }

    [Fact]
    public async Task Pause_WithBufferedOutputAndUncommittedEvents_CountsEachEventOnce()
    {
        await using var host = _bed.Host(gathers: true);
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local)
            .Replace("\"record\": \"all\" }", "\"record\": \"all\" }, { \"dataset\": \"bars\" }", StringComparison.Ordinal));
        // Two windows close, of which the second stays buffered. The last event is applied, but a commit is not due yet.
        foreach (var (id, second) in new[] { 0, 60, 120, 121 }.Index())
        {
            _bed.Trade(0, id, "S1", 1, second);
            await host.DeliverAsync(0, id, 1);
        }
        Assert.Equal(3, (await host.StateAsync("bars")).Counters.Events);

        await host.Streams.SetStatusAsync("bars", StreamStatus.Paused, default);
        await host.TickAsync();
        await host.Streams.SetStatusAsync("bars", StreamStatus.Running, default);
        _bed.Flush();
        await host.DeliverAsync(0, 4, 1);

        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
    }

    [Fact]
    public async Task Rewind_AStreamThatGathers_ReplacesItsRowsInOneCommit()
    {
        await using var host = _bed.Host(gathers: true);
        await PutAsync(host, "select id from trades");
        for (var i = 0; i < 5; i++) await TradeAsync(host, i);
        _bed.Time.Advance(TimeSpan.FromSeconds(10));
        await host.TickAsync();
        var before = Versions();

        await host.RewindAsync("ids", "\"earliest\"");
        await host.TickAsync();
        Assert.Equal(5, (await RowsAsync()).Count);
        _bed.Time.Advance(TimeSpan.FromSeconds(10));
        await host.TickAsync();

        Assert.Equal(["0", "1", "2", "3", "4"], await RowsAsync());
        Assert.Equal(before + 1, Versions());
    }

    private static Task PutAsync(StreamHost host, string query) =>
        host.PutAsync("ids", StreamBed.Spec(query).Replace("\"record\": \"all\"", "\"dataset\": \"ids\"", StringComparison.Ordinal));

    private async Task TradeAsync(StreamHost host, int i)
    {
        _bed.Trade(0, i, "S1", 1, i);
        await host.DeliverAsync(0, i, 1);
    }

    private async Task<List<string>> RowsAsync() => [.. (await DatasetFetcher.ReadAsync(_bed.Store.Inner, "ids", "id")).OrderBy(int.Parse)];

    private int Versions() => Directory.GetFiles(Path.GetDirectoryName(_bed.Store.Inner.LocalPath("datasets", "ids/_delta_log/00000000000000000000.json"))!, "*.json").Length;

    [Trait("Tier", "Long")]
    public sealed class InOneProcess() : GatheringTests(hasLeases: false);

    [Trait("Tier", "Full")]
    public sealed class WithLeases() : GatheringTests(hasLeases: true);
}
