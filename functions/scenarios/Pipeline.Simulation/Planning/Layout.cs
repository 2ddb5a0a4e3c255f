namespace Pipeline.Simulation.Planning;

/// <summary>How a simulation is divided. The fields of the built-in programs have the same bits in any layout.</summary>
internal sealed record Layout(int Ranks, int Hosts, int InnerSteps)
{
    /// <summary>The ranks of the host that has the most.</summary>
    public int RanksPerHost() => (Ranks + Hosts - 1) / Hosts;
}

/// <summary>Which parts of the layout a spec leaves to its job.</summary>
internal sealed record AutoFields(bool Ranks, bool Hosts, bool InnerSteps)
{
    public bool Any => Hosts || InnerSteps;
}

/// <summary>The layout that a job has chosen.</summary>
/// <param name="Layout">The layout.</param>
/// <param name="MinHosts">The fewest hosts with which it may go on.</param>
/// <param name="Rate">The supersteps per second that it expects; null if it has measured nothing.</param>
/// <param name="Reason">The choice and its reason, for the user.</param>
internal sealed record LayoutChoice(Layout Layout, int MinHosts, double? Rate, string Reason)
{
    /// <summary>Its name among the run's <see cref="ProgramInputs"/>.</summary>
    public const string Name = "layout";
}
