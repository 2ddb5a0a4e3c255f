using Microsoft.Extensions.Time.Testing;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Cost;

public sealed class RecentLogsTests
{
    [Fact]
    public async Task Streams_ThatAskEverySecond_ShareFewCalls()
    {
        var time = new FakeTimeProvider();
        var hubs = new FakeHubs(time, partitions: 4);
        hubs.Remake("h");
        var recent = new RecentLogs(hubs, time);

        for (var second = 0; second < 10; second++, time.Advance(TimeSpan.FromSeconds(1)))
        {
            for (var call = 0; call < 30 * 4; call++) Assert.NotNull(await recent.GetAsync("h", call % 4, default));
        }

        Assert.Equal(5 * 4, hubs.RangeRequests);
    }
}
