namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Where waiting is free, one firing of the timer keeps the search for streams going until the next.</summary>
public sealed class StreamTimerTests
{
    private const string Spec = """
        { "hub": "trades", "columns": { "n": "BIGINT" }, "from": "earliest", "query": "select n from trades" }
        """;

    [Fact]
    public async Task Firing_ReturnsAndFindsALaterStreamBeforeTheNext()
    {
        await using var cluster = new StreamCluster();
        await cluster.Timer.Runtime.Timer.FireAsync(default);
        await cluster.Api.PutAsync("s", Spec);

        for (var second = 0; second < 6; second++)
            await AdvanceAsync(cluster);

        Assert.NotEmpty(cluster.Timer.Runtime.Workers.All);
    }

    private static Task AdvanceAsync(StreamCluster cluster)
    {
        cluster.Bed.Time.Advance(TimeSpan.FromSeconds(1));
        return cluster.Timer.Runtime.Scheduler.WhenIdleAsync();
    }
}
