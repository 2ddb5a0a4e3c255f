using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>An epoch's report, or why there is none.</summary>
/// <param name="Report">The report.</param>
/// <param name="Error">Why it failed, where trying again cannot help.</param>
public sealed record EpochOutcome(EpochReport? Report, JobError? Error = null)
{
    /// <inheritdoc cref="RoundReport.Disconnection"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Disconnection { get; init; }

    /// <summary>Whether the instance had no room for the worker.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsDeclined { get; init; }
}
