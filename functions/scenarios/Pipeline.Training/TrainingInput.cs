using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>What a training's orchestration is started with, and goes on with from time to time so that its history stays short.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Name">The job's name.</param>
/// <param name="At">How far it is; null at its start.</param>
/// <param name="SubmittedAt">When it was accepted; see <see cref="Jobs.JobInput"/>.</param>
public sealed record TrainingInput(string Id, string Name, TrainingCursor? At = null, DateTimeOffset? SubmittedAt = null)
{
    /// <summary>The search that <see cref="At"/> is a candidate of; null for none.</summary>
    public TrainingSearch? Search { get; init; }

    /// <summary>The best estimator, which the network in <see cref="At"/> has to beat; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal TrainingCursor? BestEstimator { get; init; }

    /// <inheritdoc cref="Jobs.JobInput.RunSeed"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? RunSeed { get; init; }

    /// <inheritdoc cref="Jobs.JobInput.Restarts"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Jobs.JobRestarts? Restarts { get; init; }

    /// <inheritdoc cref="Jobs.JobInput.Title"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Title { get; init; }

    /// <inheritdoc cref="Jobs.JobInput.Warnings"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Warnings { get; init; }

    /// <inheritdoc cref="Jobs.JobInput.Owner"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Jobs.Owner? Owner { get; init; }

    /// <summary>The spec's priority; null for the default.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Priority { get; init; }

    /// <inheritdoc cref="Jobs.JobInput.FirstWindow"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int FirstWindow { get; init; }

    internal JobShare? Share => Jobs.JobSlots.ShareOf(FirstWindow > 0, Id, Owner, Priority);
}
