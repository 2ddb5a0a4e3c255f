using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>Asks how far a job is.</summary>
/// <param name="Job">The job and its run.</param>
/// <param name="Shape">What the job is made of.</param>
public sealed record GridAdvance(JobRun Job, GridShape Shape)
{
    /// <summary>For a resumed job, the first part that it does not know of. A task from before the restart may still write it.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? NextPart { get; init; }
}
