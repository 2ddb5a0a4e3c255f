using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Grid.Wire;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Api;

/// <summary>Where every open request is paid for, volunteers are not kept waiting, and are told to come seldom; on a laptop they hear at once.</summary>
public sealed class GridPaceTests
{
    private static readonly Dictionary<string, string?> s_azure = new() { ["WEBSITE_SITE_NAME"] = "func-pipeline" };

    [Fact]
    public async Task Work_OnAzure_IsAnsweredAtOnceWithWhenToAskAgain()
    {
        await using var server = await GridServer.StartAsync(settings: s_azure);
        var host = await server.JoinAsync();

        // As the released client asks.
        var idle = await host.WorkAsync(GridHost.AnyWork with { WaitSeconds = 20 });

        Assert.Equal(0, server.Scheduler.LastAsk!.WaitSeconds);
        Assert.Empty(idle.Assignments);
        Assert.Equal(900, idle.RetryAfterSeconds);

        // While there are jobs, more work may come soon.
        var work = await server.Scheduler.AddAsync(server.Store, "u1", [1, 2, 3]);
        Assert.Equal(1, (await host.WorkAsync()).RetryAfterSeconds);
        Assert.Equal(60, (await host.WorkAsync(GridHost.AnyWork with { HeldResults = [work.ResultId], WaitSeconds = 20 })).RetryAfterSeconds);
    }

    [Fact]
    public async Task Work_OnALaptop_WaitsForSomeToComeUp()
    {
        await using var server = await GridServer.StartAsync();
        var host = await server.JoinAsync();

        var asking = host.WorkAsync(GridHost.AnyWork with { WaitSeconds = 20 });
        await server.Scheduler.AddAsync(server.Store, "u1", [1, 2, 3]);

        Assert.Single((await asking).Assignments);
        Assert.Equal(20, server.Scheduler.LastAsk!.WaitSeconds);
    }

    [Theory]
    [InlineData(true, 900)]
    [InlineData(false, 60)]
    public async Task Heartbeat_IsToldWhenToSendTheNext_AndAClientThatKnowsNothingOfItReadsTheRest(bool onAzure, double seconds)
    {
        await using var server = await GridServer.StartAsync(settings: onAzure ? s_azure : null);
        var host = await server.JoinAsync();

        using var answer = await host.PostAsync("api/grid/heartbeat", new HeartbeatRequest([]));
        var json = await answer.Content.ReadFromJsonAsync<JsonElement>();

        Assert.Equal(seconds, json.GetProperty("retryAfterSeconds").GetDouble());
        Assert.NotNull(json.Deserialize<ReleasedAnswer>(GridJson.Options)!.Resend);
    }

    [Fact]
    public void Heartbeat_OfAnEarlierServer_LeavesThePaceToTheClient() =>
        Assert.Null(GridJson.Read<HeartbeatAnswer>("""{"abort":[],"resend":[],"serverTime":"2026-12-01T00:00:00Z"}"""u8).RetryAfterSeconds);

    [Fact]
    public async Task Volunteer_ThatIsToldToComeSeldom_Does()
    {
        await using var server = await GridServer.StartAsync(settings: s_azure);
        using var folder = new TemporaryFolder();
        var time = new Clock();
        var settings = RunningVolunteer.Settings(server.Url, folder["volunteer"]) with { HeartbeatEvery = null, Time = time };
        await using var volunteer = RunningVolunteer.Start(settings, new SumApplication());

        await time.WaitStartedAsync(TimeSpan.FromMinutes(1)); // before the first heartbeat
        time.Advance(TimeSpan.FromMinutes(1));

        await time.WaitStartedAsync(TimeSpan.FromSeconds(900)); // as its answer says
    }

    /// <summary>A clock that tells when somebody begins to wait for so long.</summary>
    private sealed class Clock : FakeTimeProvider
    {
        private readonly ConcurrentDictionary<TimeSpan, TaskCompletionSource> _waits = new();

        public Task WaitStartedAsync(TimeSpan length) => Wait(length).Task.WaitAsync(TimeSpan.FromMinutes(2));

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Wait(dueTime).TrySetResult();
            return timer;
        }

        private TaskCompletionSource Wait(TimeSpan length) =>
            _waits.GetOrAdd(length, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
    }

    // What the released client reads a heartbeat's answer into.
    private sealed record ReleasedAnswer(IReadOnlyList<string> Abort, IReadOnlyList<SignedAssignment> Resend, DateTimeOffset ServerTime);
}
