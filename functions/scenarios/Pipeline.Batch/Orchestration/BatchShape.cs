using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>What the orchestration needs to know of a plan: how many tasks there are of what.</summary>
/// <param name="Stages">The stages before the final task, each after those that it depends on.</param>
/// <param name="ParallelTasks">How many tasks run at the same time.</param>
/// <param name="PlanMs">Milliseconds that planning took.</param>
/// <param name="Error">Why there is no plan, where trying again cannot help.</param>
/// <param name="Plan">All stages with their merges and the final task, for those who watch the job; null where there are too many to show.</param>
/// <param name="Shuffles">Whether tasks leave files that must go when the job fails.</param>
/// <param name="Races">Whether tasks that take far longer than their peers are started a second time: it helps where there are several machines.</param>
public sealed record BatchShape(
    IReadOnlyList<BatchShapeStage> Stages,
    int ParallelTasks,
    long PlanMs,
    JobError? Error = null,
    IReadOnlyList<StageProgress>? Plan = null,
    bool Shuffles = false,
    bool Races = false)
{
    /// <summary>
    /// How many sub-orchestrations share a wide stage at least, in even parts; 0 where they follow each other without waiting for a queue.
    /// </summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int MinChunks { get; init; }

    /// <summary>The outcome of the final task, if the activity that planned has run that too; otherwise null.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal BatchOutcome? Outcome { get; init; }
}
