using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>What a job's orchestration is started with: a reference to the spec, never the spec itself.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Name">The job's name.</param>
/// <param name="SubmittedAt">When it was accepted: the task hub's own time of creation moves whenever a long job cuts its history. Null
/// for jobs that were started before this was kept.</param>
/// <param name="Kind">What kind of job it is, as kinds may share an orchestrator; null for jobs that were started before they did.</param>
public sealed record JobInput(string Id, string Name, DateTimeOffset? SubmittedAt = null, string? Kind = null) : OrchestrationInput
{
    /// <summary>The transaction that the job is a statement of; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobTransaction? Transaction { get; init; }

    /// <summary>For <see cref="RejectedJobOrchestrator"/>: why the job could not start.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobError? Rejection { get; init; }

    /// <summary>Whether its request makes the first attempt: see <see cref="InlineRuns"/>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsInline { get; init; }

    internal JobShare? Share => JobSlots.ShareOf(FirstWindow > 0, Id, Owner, Priority);

    /// <summary>Whether an orchestration adopts a request's attempt. The task hub's restart copies the input to another run.</summary>
    internal bool IsInlineIn(string instanceId) => IsInline && RunSeed is not null && instanceId == Id;
}
