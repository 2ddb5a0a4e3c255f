using Pipeline.Simulation.Planning;

namespace Pipeline.Simulation.Programs;

/// <summary>How a grid is shared out among ranks, and its steps among supersteps.</summary>
internal static class GridChecks
{
    /// <summary>Tells the spec's reader where a rank's part would be smaller than the border that its neighbours want of it. Grids that
    /// ranks do not divide evenly are fine: parts then differ by a row or a column.</summary>
    public static void Check(RunShape run, GridCost grid)
    {
        if (grid.Allows(run.Ranks, run.InnerSteps))
            return;
        var most = run.Ranks;
        while (most > 1 && !grid.Allows(most, run.InnerSteps))
            most--;
        run.Root.Fault(grid.Allows(most, run.InnerSteps) ? "ranks" : "innerSteps",
            $"Splitting {grid.Rows} × {grid.Columns} cells across {run.Ranks} ranks leaves some with fewer than "
            + $"{grid.SideFor(run.InnerSteps)} rows or columns, the halo width for {run.InnerSteps} inner steps. "
            + $"Use at most {most} ranks, a finer grid, or fewer inner steps.");
    }

    /// <summary>The time steps of a superstep; see <see cref="ProgramPlan.TotalSteps"/>.</summary>
    public static int StepsOf(long superstep, int innerSteps, long? totalSteps) =>
        (int)Math.Min(innerSteps, totalSteps - ((superstep - 1) * innerSteps) ?? innerSteps);
}
