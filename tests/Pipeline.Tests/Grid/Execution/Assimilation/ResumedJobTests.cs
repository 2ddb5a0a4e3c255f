using Pipeline.Grid;
using Pipeline.Grid.Splitting;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Tests.Grid.Assimilation;

/// <summary>A job with an output table resumes after its instance was stopped.</summary>
public sealed class ResumedJobTests
{
    private const int Units = 5;
    private const string Fields = """, "output": "squares", "minQuorum": 1""";

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(7)]
    public async Task Job_StoppedAtAnyTask_ComputesAndStoresEachUnitOnce(int tasksBeforeTheLateOne)
    {
        var stop = 0;
        while (await TryStopAndResumeAsync(stop, tasksBeforeTheLateOne)) stop++;

        Assert.True(stop > 3 * Units, $"The job had only {stop} tasks.");
    }

    [Fact]
    public async Task Job_StoppedAfterItWasClosed_DoesNotStartAgain()
    {
        await using var hub = new GridHub();
        hub.WhileWaiting = () => hub.WorkAsync(GridRuns.Host(0), SquareApplication.Answer);
        await hub.RunAsync(Units, Fields);

        await Assert.ThrowsAsync<JobFailedException>(() => hub.RunAsync(Units, Fields, restarts: 1));

        Assert.Equal(JobRestarts.Stopped.Message, hub.Shown!.Error!.Message);
        Assert.Equal(Units, await RowsInTableAsync(hub));
    }

    [Fact]
    public async Task Part_ThatTwoTasksFillDifferently_HasTheUnitsOfTheFirst()
    {
        await using var hub = new GridHub();
        var (pages, run) = (hub.Service<UnitPages>(), new JobRun("job", "r"));

        Assert.Equal([1], await pages.ClaimAsync(new GridUnits(run, [1], 0), default));
        Assert.Equal([1], await pages.ClaimAsync(new GridUnits(run, [1, 2], 0), default));
        Assert.Equal([2], await pages.ClaimAsync(new GridUnits(run, [2], 1), default));
    }

    // The task at which the job is stopped stays in the queue, and runs among those of the resumed job.
    private static async Task<bool> TryStopAndResumeAsync(int tasksBeforeTheStop, int tasksBeforeTheLateOne)
    {
        await using var hub = new GridHub();
        var computed = new List<int>();
        hub.WhileWaiting = () => hub.WorkAsync(GridRuns.Host(0), Compute, tasks: 1);
        Func<Task>? late = null;
        hub.BeforeTask = task =>
        {
            if (tasksBeforeTheStop-- > 0) return Task.CompletedTask;
            late = task;
            throw new ObjectDisposedException(nameof(IServiceProvider));
        };
        if (await Record.ExceptionAsync(() => hub.RunAsync(Units, Fields)) is not { } stopped) return false;
        Assert.IsType<ObjectDisposedException>(stopped);
        await hub.WhileWaiting();

        hub.BeforeTask = _ => tasksBeforeTheLateOne-- == 0 ? late!() : Task.CompletedTask;
        var output = await hub.RunAsync(Units, Fields, restarts: 1);

        Assert.Equal(Enumerable.Range(0, Units), computed.Order());
        var rows = await hub.RowsAsync(output);
        Assert.Equal((Units, Units), (rows.Count, rows.Distinct().Count()));
        Assert.Equal(Units, await RowsInTableAsync(hub));
        return true;

        byte[] Compute(int unit)
        {
            computed.Add(unit);
            return SquareApplication.Answer(unit);
        }
    }

    private static async Task<long?> RowsInTableAsync(GridHub hub) =>
        (await hub.Service<TableCommitter>().FindLogAsync("squares", default))?.Files.Values.Sum(f => DeltaStatistics.Rows(f.Stats));
}
