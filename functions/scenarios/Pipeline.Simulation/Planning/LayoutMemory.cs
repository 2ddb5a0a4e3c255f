using Pipeline.Jobs;

namespace Pipeline.Simulation.Planning;

/// <summary>The memory that a simulation needs in a layout.</summary>
internal static class LayoutMemory
{
    /// <summary>The memory of a host's ranks; 0 if the program does not say.</summary>
    public static long HostBytes(ProgramPlan plan, Layout layout) =>
        (long)(layout.RanksPerHost() * (plan.Grid?.RankBytes(layout) ?? (double)(plan.MemoryBytes ?? 0) / layout.Ranks));

    /// <summary>The memory of the hosts that share an instance.</summary>
    public static long InstanceBytes(this InstancePool pool, ProgramPlan plan, Layout layout) =>
        HostBytes(plan, layout) * pool.PeersPerInstance(layout.Hosts);

    public static bool Holds(this InstancePool pool, ProgramPlan plan, Layout layout) => pool.InstanceBytes(plan, layout) <= pool.Memory;
}
