using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>A table that commits each output at once loses a replaced view's rows ahead of the new generation's first commit.</summary>
[Trait("Tier", "Full")]
public sealed class ResetTests : IAsyncLifetime
{
    private const string Checkpoint = "stream-state/totals/2/shuffle-0/state.json";

    private readonly StreamCluster _app = new() { CommitInterval = TimeSpan.Zero };

    public async ValueTask InitializeAsync() => await _app.InitializeAsync();

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Reader_BetweenAResetAndTheFirstCommit_LosesTheOldRows()
    {
        const string Totals = "create or replace materialized view totals as select k, sum(n) as n from ticks";
        await _app.RunAsync("create source ticks (k text, n int) with (hub = 'events')", $"{Totals} group by k");
        foreach (var n in (int[])[1, 5]) _app.Hubs.Append("events", 0, $$"""{"k": "a", "n": {{n}}}""");
        await _app.RunAsync("flush");
        var subscriber = new Subscriber(_app.Cluster, "totals");
        Assert.Equal("a:6", await subscriber.CatchUpAsync());
        await _app.RunAsync($"{Totals} where n > 1 group by k");
        _app.Cluster.ExpireCaches();
        await subscriber.CatchUpAsync();

        using var commit = _app.Cluster.Storage.Hold(sent => sent is { IsChange: true, FullPath: Checkpoint });
        var flushing = new ClusterSession(_app.Cluster).RunAsync("flush");
        await commit.Sent;
        await subscriber.CatchUpAsync();
        commit.Release();
        await flushing;

        Assert.Equal("a:5", await subscriber.CatchUpAsync());
    }
}
