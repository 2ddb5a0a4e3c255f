using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Spec;

namespace Pipeline.Grid.State;

/// <summary>A job as it is opened.</summary>
internal sealed record JobSetup(
    string JobId, string Run, string Project, ApplicationVersion Application, UnitPolicy Policy, int Priority, long Seed)
{
    /// <summary>Whether browsers compute the same results as native clients.</summary>
    public bool RunsInBrowsers { get; init; }

    /// <summary>How many units are sent before one is valid; 0 for all.</summary>
    public int TrialUnits { get; init; }
}
