using System.Text.Json.Serialization;

namespace Pipeline.Grid;

/// <summary>What a grid job's orchestration is started with, and what it goes on with when its history is cut.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Name">The job's name.</param>
/// <param name="State">How far it is; null at the start.</param>
/// <param name="SubmittedAt">When it was accepted; see <see cref="Jobs.JobInput"/>.</param>
public sealed record GridInput(string Id, string Name, GridJobState? State = null, DateTimeOffset? SubmittedAt = null)
{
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
}
