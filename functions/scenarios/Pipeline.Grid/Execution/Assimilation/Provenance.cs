using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Assimilation;

/// <summary>Where the rows of a work unit come from. Each row has it in its last columns, and the report of its part lists it.</summary>
/// <param name="Unit">The unit's number.</param>
/// <param name="ResultId">The canonical result.</param>
/// <param name="Hosts">The hosts that agreed on that result: sorted ids between commas.</param>
/// <param name="Rows">How many rows the unit has.</param>
internal sealed record Provenance(int Unit, string ResultId, string Hosts, long Rows)
{
    public const string ResultColumn = "grid_result";
    public const string HostsColumn = "grid_hosts";
    public const string VolunteersColumn = "grid_volunteers";

    public static IReadOnlyList<string> Columns { get; } = [ResultColumn, HostsColumn, VolunteersColumn];

    /// <summary>Whether an audit has taken the rows back, so that another unit must replace this one.</summary>
    public bool IsWithdrawn { get; init; }

    public static Provenance Of(JobRow job, WorkUnit unit, long rows) =>
        new(unit.Setup.Number, Assignments.Id(job, unit, unit.Canonical!.Value).ToString(), HostsOf(unit), rows);

    public static string HostsOf(WorkUnit unit) => string.Join(',', unit.ValidResults().Select(result => result.HostId));

    /// <summary>The values of <see cref="Columns"/>.</summary>
    public object?[] ValuesFor(WorkUnit unit) => [ResultId, Hosts, string.Join(',', unit.ValidResults().Select(one => one.VolunteerId))];
}
