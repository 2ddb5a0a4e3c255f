using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>What a job's orchestration is started with: a reference to the spec, never the spec itself.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Name">The job's name.</param>
/// <param name="SubmittedAt">When it was accepted: the task hub's own time of creation moves whenever a long job cuts its history. Null
/// for jobs that were started before this was kept.</param>
/// <param name="Kind">What kind of job it is, as kinds may share an orchestrator; null for jobs that were started before they did.</param>
public sealed record JobInput(string Id, string Name, DateTimeOffset? SubmittedAt = null, string? Kind = null)
{
    /// <summary>The seed of the run id, made at submission; see <c>JobOrchestration.StartRun</c>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? RunSeed { get; init; }

    /// <summary>
    /// Null for a job that is never restarted: in a single process, and before version 1.4, whose failed jobs users may have repeated.
    /// </summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobRestarts? Restarts { get; init; }

    /// <summary>Who the job runs as; null if it has no owner.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Owner? Owner { get; init; }

    /// <summary>See <see cref="JobTitle"/>; null before version 1.6.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Title { get; init; }

    /// <summary>The transaction that the job is a statement of; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobTransaction? Transaction { get; init; }

    /// <summary>The spec's priority; null for the default.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Priority { get; init; }

    /// <summary>
    /// How many tasks it may queue before it knows its share of the slots. With 0 it claims none: in a single process, whose task hub
    /// shares them, and before version 1.3.
    /// </summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int FirstWindow { get; init; }

    /// <summary>What was known of its inputs when it was accepted. The job shows these before its own warnings.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>For <see cref="RejectedJobOrchestrator"/>: why the job could not start.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobError? Rejection { get; init; }

    /// <summary>Whether its request makes the first attempt: see <see cref="InlineRuns"/>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsInline { get; init; }

    internal JobShare? Share => JobSlots.ShareOf(FirstWindow > 0, Id, Owner, Priority);

    /// <summary>The same for an orchestration. The task hub's restart copies the input to another run.</summary>
    internal bool IsInlineIn(string instanceId) => IsInline && RunSeed is not null && instanceId == Id;
}
