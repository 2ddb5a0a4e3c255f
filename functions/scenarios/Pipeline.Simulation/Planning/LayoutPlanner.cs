using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Planning;

/// <summary>Checks that a simulation fits in memory, and chooses what its spec leaves open.</summary>
/// <param name="spec">The spec, before any choice.</param>
/// <param name="pool">Where it runs.</param>
/// <param name="firstStep">The time step after which it starts.</param>
internal sealed class LayoutPlanner(SimulationSpec spec, InstancePool pool, long firstStep = 0)
{
    private const int MaxInnerSteps = 64;

    // The estimates are rough, and instances cost money, so fewer hosts win unless they are this much slower than the best.
    private const double Tolerance = 1.25;

    // The share by which the slowest host exceeds the mean in a time step. It averages out over the steps of a superstep.
    private const double Jitter = 0.15;

    private ProgramPlan Plan => spec.Plan;

    private long Steps => spec.StepOf(Plan.Supersteps) - firstStep;

    /// <summary>The layout with the fewest hosts that the spec allows and that fits.</summary>
    /// <exception cref="SpecException">There is none.</exception>
    public Layout Smallest() => Candidates().FirstOrDefault() ?? throw TooLarge();

    /// <summary>Measures as much as the choice needs, and makes it.</summary>
    public async Task<LayoutChoice> ChooseAsync(Func<Task<(string Transport, ExchangeCost Cost)>> measureExchange)
    {
        var smallest = Smallest();
        if (Candidates().All(layout => layout.Hosts == 1)) return Choice(smallest, null, "all ranks run on one instance");
        if (Plan.Grid is null && smallest.Hosts > 1) return Choice(smallest, null, "the spec and the program's memory allow no fewer");
        var compute = Plan.Grid is { } grid ? ComputeCost.Measure(grid, Steps) : ComputeCost.Measure(Plan, smallest, Steps);
        var alone = StepSeconds(smallest, compute, new ExchangeCost(0, 0));
        if (smallest.Hosts == 1 && alone * compute.Steps < Tolerance * pool.StartSeconds)
            return Choice(smallest, alone, $"a step takes {Milliseconds(compute.StepSeconds)}, and the run is too short to gain from more");
        var (transport, exchange) = await measureExchange();
        var best = Fastest(compute, exchange);
        return Choice(best, StepSeconds(best, compute, exchange), $"a step takes {Milliseconds(compute.StepSeconds)} on one core, and a "
            + $"message {Milliseconds(exchange.Latency)} through {transport}");
    }

    /// <summary>The layout with the fewest hosts that is nearly as fast as any.</summary>
    public Layout Fastest(ComputeCost compute, ExchangeCost exchange)
    {
        var maxHosts = Math.Max(pool.MaxHosts, Smallest().Hosts);
        var estimates = Candidates().TakeWhile(layout => layout.Hosts <= maxHosts).ToDictionary(
            layout => layout,
            layout => (compute.Steps * StepSeconds(layout, compute, exchange)) + (layout.Hosts > 1 ? pool.StartSeconds : 0));
        var enough = Tolerance * estimates.Values.Min();
        return estimates.Where(one => one.Value <= enough).MinBy(one => (one.Key.Hosts, one.Value)).Key;
    }

    private static string Milliseconds(double seconds) => string.Create(CultureInfo.InvariantCulture, $"{seconds * 1000:0.##} ms");

    private double StepSeconds(Layout layout, ComputeCost compute, ExchangeCost exchange)
    {
        var share = Plan.Grid is { } grid ? grid.RankWork(layout) / grid.Cells : 1.0 / layout.Ranks;
        var computing = compute.StepSeconds * share * Math.Ceiling((double)layout.RanksPerHost() / pool.Cores);
        if (layout.Hosts == 1) return computing;
        var bytes = Plan.Grid?.SentBytes(layout) * Math.Sqrt(layout.RanksPerHost()) ?? compute.MessageBytes;
        // More hosts have more neighbours or more rounds, and all wait for the slowest message.
        var waiting = exchange.Of(bytes) + (exchange.Latency * Math.Log2(layout.Hosts));
        return (computing * (1 + (Jitter / Math.Sqrt(layout.InnerSteps)))) + (waiting / layout.InnerSteps);
    }

    // In the order of their hosts.
    private IEnumerable<Layout> Candidates()
    {
        var counts = spec.Auto.Hosts ? Enumerable.Range(1, Math.Min(pool.Count ?? int.MaxValue, SimulationSpec.MaxHosts)) : [spec.Hosts];
        var layouts = counts.SelectMany(hosts => InnerSteps().Select(inner => new Layout(RanksFor(hosts), hosts, inner)));
        return layouts.Where(layout => IsPossible(layout) && pool.Holds(Plan, layout));
    }

    // The results of other programs may depend on their ranks.
    private int RanksFor(int hosts)
    {
        if (!spec.Auto.Ranks || Plan.Grid is not { } grid) return spec.Ranks;
        const int MinCellsPerRank = 4096;
        var perHost = (int)Math.Clamp(grid.Cells / hosts / MinCellsPerRank, 1, Math.Min(pool.Cores, SimulationSpec.MaxRanks / hosts));
        return grid.Allows(hosts * perHost, spec.InnerSteps) ? hosts * perHost : hosts;
    }

    // Outputs and checkpoints lie between supersteps.
    private IEnumerable<int> InnerSteps()
    {
        if (!spec.Auto.InnerSteps || Plan.Grid is null) return [spec.InnerSteps];
        long[] intervals = [spec.Outputs.Every, spec.Checkpoints.Supersteps ?? 0, firstStep];
        return Enumerable.Range(1, MaxInnerSteps).Where(inner => Array.TrueForAll(intervals, interval => interval % inner == 0));
    }

    private bool IsPossible(Layout layout) => layout.Hosts <= layout.Ranks && Plan.Grid?.Allows(layout.Ranks, layout.InnerSteps) != false;

    private LayoutChoice Choice(Layout layout, double? stepSeconds, string reason)
    {
        var minHosts = Enumerable.Range(1, layout.Hosts).First(hosts => pool.Holds(Plan, layout with { Hosts = hosts }));
        return new LayoutChoice(
            layout, spec.Auto.Hosts ? minHosts : layout.Hosts, stepSeconds > 0 ? 1 / (stepSeconds * layout.InnerSteps) : null,
            $"Chose {ReadReport.Plural(layout.Hosts, "host")}, {ReadReport.Plural(layout.Ranks, "rank")} and "
                + $"{ReadReport.Plural(layout.InnerSteps, "inner step")}: {reason}.");
    }

    private SpecException TooLarge()
    {
        var enough = Enumerable.Range(1, SimulationSpec.MaxHosts).Select(hosts => new Layout(hosts, hosts, spec.InnerSteps))
            .FirstOrDefault(layout => IsPossible(layout) && LayoutMemory.HostBytes(Plan, layout) <= pool.Memory);
        var remedy = enough is null ? "Use larger instances"
            : $"It would fit {ReadReport.Plural(enough.Hosts, "host")} on an instance each: set 'hosts' and 'ranks' to {enough.Hosts}";
        var missing = enough?.Hosts > pool.Count ? $" in a cluster with that many members (this app has {pool.Count})" : "";
        return new SpecException("/hosts",
            $"The simulation needs {ByteSize.Format(pool.InstanceBytes(Plan, spec.Layout))} on one instance, "
            + $"which has {ByteSize.Format(pool.Memory)} for it. {remedy}{missing}, or make the problem smaller.");
    }
}
