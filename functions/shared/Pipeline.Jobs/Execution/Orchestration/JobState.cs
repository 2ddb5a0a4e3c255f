using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>What a job's orchestration shows as its custom status while it runs and after it has failed.</summary>
/// <param name="Progress">How far it is.</param>
/// <param name="Error">Why it failed, if it has.</param>
/// <param name="Tasks">Its stages and slowest tasks, for kinds of jobs that tell them.</param>
public sealed record JobState(JobProgress Progress, JobError? Error = null, JobTasks? Tasks = null)
{
    /// <summary>The run whose tasks report <see cref="LiveProgress"/>; null if they do not.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? LiveRun { get; init; }

    /// <summary>The states of a workflow's steps: see <see cref="StepState"/>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Steps { get; init; }

    /// <summary>When the job ended, if that was before its orchestration did.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal DateTimeOffset? EndedAt { get; init; }
}
