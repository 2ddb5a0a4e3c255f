using System.Text.Json.Serialization;
using Pipeline.Client;

namespace Pipeline.Jobs;

/// <summary>What the input of every job's orchestration has, and keeps when its history is cut.</summary>
public abstract record OrchestrationInput : IJsonOnDeserializing
{
    private static readonly string s_ownRelease = VersionCheck.Own.ToString();

    /// <summary>The seed of the run id, made at submission; see <c>JobOrchestration.StartRun</c>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? RunSeed { get; init; }

    /// <summary>Null for a job that is never restarted, as in a single process.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobRestarts? Restarts { get; init; }

    /// <summary>Who the job runs as; null if it has no owner.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Owner? Owner { get; init; }

    /// <summary>See <see cref="JobTitle"/>; null before version 1.6.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Title { get; init; }

    /// <summary>The spec's priority; null for the default.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Priority { get; init; }

    /// <summary>How many tasks it may queue before it knows its share of the slots. With 0 it claims none, as in one process.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int FirstWindow { get; init; }

    /// <summary>What was known of its inputs when it was accepted. The job shows these before its own warnings.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>The major and minor version of Pipeline that has started the job; null before 1.7.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Release { get; set; } = s_ownRelease;

    internal bool IsOfThisRelease => Release == s_ownRelease;

    // Only a new input gets this release. A stored one has what its JSON says.
    void IJsonOnDeserializing.OnDeserializing() => Release = null;
}
