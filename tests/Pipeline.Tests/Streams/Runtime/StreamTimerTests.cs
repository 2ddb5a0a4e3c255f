using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>One firing of the timer does what one a second did, but costs nothing on Azure while no stream runs.</summary>
public sealed class StreamTimerTests
{
    private const string Spec = """
        { "hub": "trades", "columns": { "n": "BIGINT" }, "from": "earliest", "query": "select n from trades" }
        """;

    [Fact]
    public async Task Firing_OnAzure_StaysOnlyWhileAStreamRuns()
    {
        await using var cluster = new StreamCluster();
        var scheduler = cluster.Timer.Runtime.Scheduler;
        var timer = new StreamTimer(scheduler, new StreamOptions { ScalesToZero = true }, cluster.Bed.Time);
        await timer.FireAsync(default);
        await cluster.Api.PutAsync("s", Spec);
        cluster.Bed.Time.Advance(TimeSpan.FromMinutes(1));

        var firing = timer.FireAsync(default);
        await AdvanceUntilAsync(cluster, () => cluster.Timer.Runtime.Workers.All.Count > 0);

        Assert.False(firing.IsCompleted);
        await cluster.AwaitAsync(cluster.Api, cluster.Api.Streams.DeleteAsync("s", default));
        await AdvanceUntilAsync(cluster, () => firing.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Firing_Elsewhere_ReturnsAndFindsALaterStreamBeforeTheNext()
    {
        await using var cluster = new StreamCluster();
        await cluster.Timer.Runtime.Timer.FireAsync(default);
        await cluster.Api.PutAsync("s", Spec);

        for (var second = 0; second < 6; second++)
            await AdvanceAsync(cluster);

        Assert.NotEmpty(cluster.Timer.Runtime.Workers.All);
    }

    private static Task<bool> AdvanceUntilAsync(StreamCluster cluster, Func<bool> condition) =>
        Poll.ValueAsync(condition, holds => holds, PollOptions.Every(10, () => AdvanceAsync(cluster)));

    private static Task AdvanceAsync(StreamCluster cluster)
    {
        cluster.Bed.Time.Advance(TimeSpan.FromSeconds(1));
        return cluster.Timer.Runtime.Scheduler.WhenIdleAsync();
    }
}
