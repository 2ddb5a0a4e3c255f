using Microsoft.Extensions.Time.Testing;
using Pipeline.Embedded.Volunteer;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Wire;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Api;

/// <summary>The work that a client stores for the time without its server.</summary>
public sealed class WorkBufferTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private VolunteerSettings TwoCores => new(new Uri("http://127.0.0.1"), _folder.Path)
    {
        Tasks = 2,
        Time = new FakeTimeProvider(GridRuns.Start),
    };

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(0, 100, "timed", 2)]
    [InlineData(8, 100, "timed", 18)]
    [InlineData(8, 6, "timed", 6)]
    [InlineData(8, 100, "new", 2)]
    public void TasksWanted_TasksOfAnHour_FillTheBufferWithinHalfTheDeadline(int hours, int deadlineHours, string job, int expected)
    {
        var buffer = new WorkBuffer(TwoCores with { Buffer = TimeSpan.FromHours(hours) });
        buffer.Record(Assigned("timed", deadlineHours), new TaskOutcome(true, null, 1_800, 3_600, GridRuns.Sha, 1));
        var held = new List<Assignment>();

        for (var request = 0; request < 100; request++)
            held.AddRange(Enumerable.Repeat(Assigned(job, deadlineHours), buffer.TasksWanted(held)));

        Assert.Equal(expected, held.Count);
    }

    [Fact]
    public void FreeDisk_QueuedTasks_TakeOnlyTheirInputs()
    {
        File.WriteAllBytes(_folder["input"], new byte[10]);
        var signed = new SignedAssignment(Assigned("job", 1), "");
        var held = Enumerable.Range(0, 5).Select(_ => new HeldTask(_folder.Path, signed) { Stage = TaskStage.Queued }).ToList();

        Assert.Equal(5_000 - (2 * 1_000) - (3 * 10), new WorkBuffer(TwoCores with { DiskBytes = 5_000 }).FreeDisk(held));
    }

    [Fact]
    public async Task Run_RestartedOffline_ComputesItsStock_AndReportsItLater()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await using var server = await GridServer.StartAsync();
        var deadline = TimeProvider.System.GetUtcNow().AddDays(1);
        for (var i = 0; i < 5; i++)
            await server.Scheduler.AddAsync(server.Store, $"u{i}", [1], task => task with { Deadline = deadline });
        var settings = RunningVolunteer.Settings(server.Url, _folder.Path) with { Buffer = TimeSpan.FromHours(2), HeartbeatEvery = null };
        var stalling = new SumApplication();
        stalling.Allow(1);
        await using (var online = RunningVolunteer.Start(settings, stalling))
        {
            await online.EventAsync("reported", timeout.Token);
            await Poll.ValueAsync(() => online.Agent.Status.Tasks.Count(task => task.Stage != TaskStage.Fetching), stored => stored == 4);
        }

        using var network = new Network();
        await using var offline = RunningVolunteer.Start(settings, new SumApplication(), network);
        await offline.EventsAsync("finished", 4, timeout.Token);
        Assert.Single(server.Scheduler.Reports);
        network.IsUp = true;

        await offline.EventsAsync("reported", 4, timeout.Token);
        Assert.Equal((4, 0), (offline.Agent.Status.Reported, offline.Agent.Status.Failed));
    }

    private static Assignment Assigned(string job, int deadlineHours) =>
        new("result", job, "unit", GridRuns.Application, "", "", [], GridRuns.Start.AddHours(deadlineHours), 1e9, 1, DiskBytes: 1_000, 1);

    private sealed class Network() : DelegatingHandler(new SocketsHttpHandler())
    {
        public bool IsUp { get; set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            IsUp ? base.SendAsync(request, cancellationToken) : throw new HttpRequestException("The network is down.");
    }
}
