using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>A stream whose hub cannot be asked has an alarm and no lag, even if its partitions are idle.</summary>
public sealed class HubOutageTests : IDisposable
{
    private readonly StreamBed _bed = new(partitions: 2);

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task State_WhileTheHubFails_HasAnAlarmAndNoLag(bool hasBegun)
    {
        await using var host = _bed.Host();
        await host.PutAsync("ids", StreamBed.Spec("select id from trades"));
        _bed.Trade(0, 0, "S1", 1, 0);
        if (hasBegun) await host.DeliverAsync(0, 0, 1);

        _bed.Hubs.RangeGate = Task.FromException(new EventHubException("The hub is down."));
        var during = await host.StateAsync("ids");
        _bed.Hubs.RangeGate = Task.CompletedTask;
        var after = await host.StateAsync("ids");

        Assert.Null(during.Lag);
        Assert.Equal([(StreamAlarm.Failing, "The hub is down.")], during.Alarms.Select(alarm => (alarm.Kind, alarm.Message)));
        Assert.Equal(hasBegun ? 0 : 1, after.Lag);
        Assert.Empty(after.Alarms);
    }

    [Fact]
    public async Task Probe_OfASilentHub_RaisesAnAlarmOnlyOnceItLasts()
    {
        var (probe, answer, since) = (new HubProbe(_bed.Time), new TaskCompletionSource<long>(), _bed.Time.GetUtcNow());

        var first = await AskAsync();
        _bed.Time.Advance(HubProbe.MaxSilence);
        var second = await AskAsync();
        answer.SetResult(7);

        Assert.Equal((null, null), first);
        Assert.Equal((null, new StreamAlarm(StreamAlarm.Failing, "The event hub 'trades' does not answer.", since)), second);
        Assert.Equal((7, null), await AskAsync());

        Task<(long?, StreamAlarm?)> AskAsync()
        {
            var asking = probe.AskAsync("trades", 0, () => answer.Task, default);
            _bed.Time.Advance(HubProbe.Timeout);
            return asking;
        }
    }
}
