using System.Text.Json.Serialization;

namespace Pipeline.Batch;

/// <summary>A run of tasks of one stage or level that one sub-orchestration looks after.</summary>
/// <param name="First">The first task; its index is the first of the run.</param>
/// <param name="Count">How many tasks.</param>
/// <param name="Parallel">How many of them at the same time.</param>
/// <param name="Races">As in <see cref="BatchShape"/>.</param>
public sealed record BatchChunk(BatchTaskRef First, int Count, int Parallel, bool Races = false)
{
    /// <summary>Whose slots it claims; null if the job claims none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobShare? Share { get; init; }

    /// <summary>The job's first window for a stage's first chunks. Later ones find the instances running.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int FirstWindow { get; init; }
}
