namespace Pipeline.Jobs;

/// <summary>
/// Where the app's functions run. It selects optimisations only: results are the same either way. Orchestrators must not read it, as it
/// may differ on replay; an activity returns what they need.
/// </summary>
/// <param name="IsSingleProcess">Whether this process runs every function. False on Azure and in a cluster.</param>
internal sealed record Topology(bool IsSingleProcess)
{
    /// <summary>Any function may run on any of several instances.</summary>
    public static readonly Topology Distributed = new(false);

    /// <summary>All functions share one process and its memory.</summary>
    public static readonly Topology SingleProcess = new(true);
}
