using System.Diagnostics;
using Pipeline.Simulation.Running;

namespace Pipeline.Simulation.Planning;

/// <summary>What a program's time steps cost.</summary>
/// <param name="StepSeconds">The time of one on a single core.</param>
/// <param name="Steps">How many remain.</param>
/// <param name="MessageBytes">What all ranks send in one, for a program without a <see cref="GridCost"/>.</param>
internal sealed record ComputeCost(double StepSeconds, long Steps, double MessageBytes = 0)
{
    // A smaller sample fits a processor's cache where the whole grid does not, and so is faster for each cell.
    private const int MaxSampleSide = 1024;
    private const int MaxSupersteps = 64;

    private static readonly TimeSpan s_duration = TimeSpan.FromMilliseconds(100);

    /// <summary>Times a small grid, and scales that by the cells.</summary>
    public static ComputeCost Measure(GridCost grid, long steps)
    {
        var (rows, columns) = (Math.Min(grid.Rows, MaxSampleSide), Math.Min(grid.Columns, MaxSampleSide));
        var seconds = Time(RankGroup.Whole(() => grid.CreateSample(rows, columns), 1), MaxSupersteps).Min();
        return new ComputeCost(seconds * grid.Cells / rows / columns, steps);
    }

    /// <summary>Times the first supersteps of all ranks.</summary>
    public static ComputeCost Measure(ProgramPlan plan, Layout layout, long steps)
    {
        var group = RankGroup.Whole(plan.Create, layout.Ranks);
        var times = Time(group, Math.Min(plan.Supersteps, MaxSupersteps));
        var seconds = times.Skip(times.Count / 2).DefaultIfEmpty().Average() * Math.Min(layout.Ranks, Environment.ProcessorCount);
        var bytes = group.Mailboxes.Messages(group.Superstep).Sum(message => (double)message.Buffer.Length)
            + group.Mailboxes.Rounds(group.Superstep).SelectMany(one => one.Round.Of).Sum(own => (double)own.Data.Length);
        return new ComputeCost(seconds / layout.InnerSteps, group.IsDone ? times.Count : steps, bytes);
    }

    private static List<double> Time(RankGroup group, long supersteps)
    {
        var times = new List<double>();
        group.Begin();
        // The first superstep includes compiling the program.
        while (times.Count < supersteps && !group.IsDone && times.Skip(1).Sum() < s_duration.TotalSeconds)
        {
            var start = Stopwatch.GetTimestamp();
            group.Step();
            times.Add(Stopwatch.GetElapsedTime(start).TotalSeconds);
        }

        return times;
    }
}
