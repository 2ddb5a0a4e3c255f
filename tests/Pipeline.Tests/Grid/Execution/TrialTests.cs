using Pipeline.Grid.Scheduling;
using Pipeline.Jobs;

namespace Pipeline.Tests.Grid;

/// <summary>A job sends only its first units until one is valid.</summary>
public sealed class TrialTests
{
    private const string Error = "The module exited with code 1. Last output: expected\u001b one sequence";

    [Fact]
    public async Task Job_WhoseFirstUnitsAllFail_FailsWithTheirMessageAndCostsNoQuota()
    {
        await using var hub = new GridHub();
        var (sent, notes) = (new HashSet<string>(), new List<string>());
        hub.WhileWaiting = async () =>
        {
            notes.Add(hub.Shown!.Progress.Note!);
            sent.UnionWith(await FailAllAsync(hub, host: notes.Count));
        };

        var failure = await Assert.ThrowsAsync<JobFailedException>(() => hub.RunAsync(units: 500));

        Assert.Equal(
            "The first 10 of 500 work units failed, so the rest were not sent. One failed with: " + Error.Replace('\u001b', ' '),
            failure.Error.Message);
        Assert.Equal(10, sent.Count);
        Assert.Contains("only 10 units are sent until one is valid", notes[0], StringComparison.Ordinal);
        Assert.Contains("a result failed with: The module exited with code 1.", notes[1], StringComparison.Ordinal);
        Assert.All(await hub.Scheduler.HostsAsync(10, default), host => Assert.Equal(4_000, host.Versions.Single().DailyQuota));
    }

    [Fact]
    public async Task Job_WhoseFirstUnitsAreAllowedToFail_GoesOnWithTheNext()
    {
        await using var hub = new GridHub();
        hub.WhileWaiting = () => hub.WorkAsync(GridRuns.Host(0), unit => unit < 3 ? [0] : SquareApplication.Answer(unit));

        var output = await hub.RunAsync(units: 9, """, "minQuorum": 1, "maxErrorResults": 0, "maxFailedUnits": 3, "trialUnits": 2""");

        Assert.Equal((6, 3), (output.Rows, output.Statistics["unitsFailed"]));
    }

    [Fact]
    public async Task Job_WhoseFirstHostsHaveLeft_DoesNotWaitForTheirDeadlines()
    {
        await using var hub = new GridHub();
        var firstValid = DateTimeOffset.MaxValue;
        hub.WhileWaiting = async () =>
        {
            if (hub.Now == GridRuns.Start) await hub.WorkAsync(GridRuns.Host(0), _ => null, tasks: 100);
            if (hub.Shown!.Progress.TasksDone > 0 && hub.Now < firstValid) firstValid = hub.Now;
            await hub.WorkAsync(GridRuns.Host(1), SquareApplication.Answer, tasks: 100);
        };

        // No room for a backup.
        await hub.RunAsync(units: 30, """, "minQuorum": 1, "maxSuccessResults": 1, "maxTotalResults": 2""");

        Assert.InRange(firstValid - GridRuns.Start, TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(12));
    }

    private static async Task<IEnumerable<string>> FailAllAsync(GridHub hub, int host)
    {
        await hub.Scheduler.RegisterHostAsync(GridRuns.Host(host), GridRuns.Facts, default);
        var tasks = await hub.Scheduler.RequestAsync(GridRuns.Host(host), GridRuns.Ask(100), default);
        List<ResultReport> reports = [.. tasks.Select(task => GridRuns.Failure(task.ResultId) with { Error = Error })];
        await hub.Scheduler.ReportAsync(GridRuns.Host(host), reports, default);
        return tasks.Select(task => task.UnitName);
    }
}
