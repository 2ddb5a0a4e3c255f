using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>What an orchestration must know of a grid job.</summary>
/// <param name="Units">Work units.</param>
/// <param name="Pages">Pages that they are registered in.</param>
/// <param name="Error">Why there are none.</param>
public sealed record GridShape(int Units, int Pages, JobError? Error = null)
{
    /// <summary>How many units may fail before the job stops; null for any number.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? MaxFailedUnits { get; init; }

    /// <summary>Whether the job fails at its end if a unit has failed. The other units are still computed.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool NeedsAllUnits { get; init; }

    /// <summary>The table that gets the validated rows; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Table { get; init; }

    /// <summary>Whether anybody can register several volunteers, and so form a quorum alone.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool AllowsSoleQuorum { get; init; }
}
