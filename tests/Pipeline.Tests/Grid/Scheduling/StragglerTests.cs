using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Tests.Grid.Scheduling;

/// <summary>A lost host does not hold up a job while others are idle.</summary>
public sealed class StragglerTests
{
    private readonly HostCommands _hosts = GridRuns.Hosts();

    [Fact]
    public void Request_AResultIsOverdue_GoesToAnIdleHostAndEndsTheUnit()
    {
        var grid = GridRuns.Open(units: 1, hosts: 4);
        var (lost, kept) = (Ask(grid, 0, 0)[0], Ask(grid, 1, 0)[0]);
        Report(grid, 1, 2, kept);
        Assert.Equal("waiting for host host0 (unit u0, deadline 2026-03-01 13:00:00Z)", Awaited(grid));

        Assert.Empty(Ask(grid, 2, 3.9)); // Not yet twice the usual time.
        Assert.Empty(Ask(grid, 1, 4)); // It has had this unit.
        var backup = Assert.Single(Ask(grid, 2, 4));
        Assert.Empty(Ask(grid, 3, 5)); // The backup is on time.
        Report(grid, 2, 6, backup);

        Assert.True(grid.State.Units.Find(new UnitKey("job", 0))!.IsOver);
        Assert.Null(Awaited(grid));
        Assert.Empty(Ask(grid, 3, 30));
        Report(grid, 0, 40, lost);
        Assert.Equal(1, grid.State.Hosts.Find("host0")!.Valid);
    }

    [Fact]
    public void Request_AUnitThatIsLongEverywhere_GetsTwoBackupsAtMost()
    {
        var grid = GridRuns.Open(units: 1, hosts: 8);

        Assert.Equal([1, 1, 0], Enumerable.Range(0, 3).Select(host => Ask(grid, host, host * 2).Count));
        Assert.Equal([1, 1, 0, 0, 0], Enumerable.Range(3, 5).Select(host => Ask(grid, host, host * 7).Count));
    }

    [Fact]
    public void Request_WhileUnitsAreUnsent_GetsThoseFirst()
    {
        var grid = GridRuns.Open(units: 2, hosts: 2, GridRuns.Policy with { MinQuorum = 1, TargetResults = 1 });
        Ask(grid, 0, 0, tasks: 1);

        Assert.Null(Awaited(grid));
        Assert.Equal(["u1", "u0"], Ask(grid, 1, 30).Select(work => work.UnitName));
    }

    [Fact]
    public void Request_ByABusyHost_GetsNoBackup()
    {
        var grid = GridRuns.Open(units: 5, hosts: 2, GridRuns.Policy with { MinQuorum = 1, TargetResults = 1 });
        Ask(grid, 0, 0, tasks: 1);

        Assert.Equal(["u1", "u2", "u3", "u4"], Ask(grid, 1, 30).Select(work => work.UnitName));
    }

    private IReadOnlyList<Assignment> Ask(GridTransaction grid, int host, double minute, int tasks = 9) =>
        _hosts.Request(At(grid, minute), GridRuns.Host(host), GridRuns.Ask(tasks));

    private static void Report(GridTransaction grid, int host, double minute, Assignment work)
    {
        ReportCommand.Report(At(grid, minute), GridRuns.Host(host), [GridRuns.Success(work.ResultId)]);
        GridRuns.Validate(At(grid, minute));
    }

    private static GridTransaction At(GridTransaction grid, double minute) => new(grid.State, GridRuns.Start.AddMinutes(minute));

    private static string? Awaited(GridTransaction grid) => Stragglers.Awaited(grid.State, grid.State.Jobs.Find("job")!);
}
