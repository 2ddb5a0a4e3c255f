using System.Text.Json.Serialization;
using Pipeline.Grid.State;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>How far a grid job is, and what is to be done next.</summary>
/// <param name="Counts">Units and results.</param>
/// <param name="Validate">Units with results that the validator has not seen.</param>
/// <param name="Assimilate">Units whose results go into the job's now.</param>
/// <param name="Finished">Whether all units have been assimilated.</param>
/// <param name="NextDeadline">When the next result is due.</param>
/// <param name="Error">Why it cannot go on.</param>
/// <param name="Standstill">Why nobody is at work on it, and what to do about that; null where somebody is, or soon will be.</param>
public sealed record GridStep(
    Tally Counts, IReadOnlyList<int> Validate, IReadOnlyList<int> Assimilate, bool Finished, DateTimeOffset? NextDeadline,
    JobError? Error = null, string? Standstill = null)
{
    /// <summary>What else the job's progress shows, such as why results fail.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Notes { get; init; }

    /// <summary>For a finished job that has computed units again, the size of its result.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Auditing.Correction? Correction { get; init; }
}
