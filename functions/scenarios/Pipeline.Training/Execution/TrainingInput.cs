using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>What a training's orchestration is started with, and goes on with from time to time so that its history stays short.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Name">The job's name.</param>
/// <param name="At">How far it is; null at its start.</param>
/// <param name="SubmittedAt">When it was accepted; see <see cref="Jobs.JobInput"/>.</param>
public sealed record TrainingInput(string Id, string Name, TrainingCursor? At = null, DateTimeOffset? SubmittedAt = null)
    : Jobs.OrchestrationInput
{
    /// <summary>The search that <see cref="At"/> is a candidate of; null for none.</summary>
    public TrainingSearch? Search { get; init; }

    /// <summary>The best estimator, which the network in <see cref="At"/> has to beat; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal TrainingCursor? BestEstimator { get; init; }

    internal JobShare? Share => Jobs.JobSlots.ShareOf(FirstWindow > 0, Id, Owner, Priority);
}
