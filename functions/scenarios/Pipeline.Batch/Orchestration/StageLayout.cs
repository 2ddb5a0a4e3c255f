using Pipeline.Jobs;

using System.Text.Json.Serialization;

namespace Pipeline.Batch;

/// <summary>What the orchestration needs to know of the partitions that a stage reads.</summary>
/// <param name="Tasks">How many tasks share them out.</param>
/// <param name="Error">Why they cannot, where trying again does not help.</param>
public sealed record StageLayout(int Tasks, JobError? Error = null)
{
    /// <summary>How many tasks of a <see cref="RelayLayout"/> must run before the stage is laid out again; 0 for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Relays { get; init; }
}
