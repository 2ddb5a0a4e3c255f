using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>The steps of a workflow (<c>GET /api/jobs/{id}/steps</c>).</summary>
/// <param name="Steps">The steps, in the order written; empty until the workflow has started.</param>
internal sealed record WorkflowSteps(IReadOnlyList<StepView> Steps);

/// <summary>A step of a workflow. A step with <c>forEach</c> appears once for each value.</summary>
/// <param name="Name">The step's name, with the value's number for <c>forEach</c>: <c>train[2]</c>.</param>
/// <param name="Kind">The kind of its job, or <c>check</c>.</param>
/// <param name="DependsOn">The steps that it waits for. A name without a number stands for all values of a <c>forEach</c>.</param>
/// <param name="Status">The step's status.</param>
/// <param name="Attempts">How often it was started.</param>
/// <param name="JobId">The job of the last attempt; null if there is none.</param>
/// <param name="Milliseconds">The duration of that job; null until it has ended.</param>
/// <param name="Rows">The rows in that job's result; null unless it has completed.</param>
/// <param name="Note">The step's error, or its job's status note.</param>
internal sealed record StepView(
    string Name, string Kind, IReadOnlyList<string> DependsOn, StepStatus Status, int Attempts,
    string? JobId = null, long? Milliseconds = null, long? Rows = null, string? Note = null)
{
    /// <summary>What the step's statement did, for people; null for other steps.</summary>
    public string? Summary { get; init; }

    /// <summary>The rows that its statement wrote, changed or deleted. Null for DDL, and for other steps.</summary>
    public long? RowsAffected { get; init; }
}

/// <summary>The status of a step, serialised by name in JSON.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StepStatus>))]
internal enum StepStatus
{
    /// <summary>Waits for other steps, or for a free slot.</summary>
    Waiting,

    /// <summary>Its job is running.</summary>
    Running,

    /// <summary>Its job failed, and it waits for the next attempt.</summary>
    Retrying,

    /// <summary>Its job completed; a check returned no rows.</summary>
    Completed,

    /// <summary>Completed in an earlier workflow that this one continues.</summary>
    Reused,

    /// <summary>Its last attempt failed; a check returned rows.</summary>
    Failed,

    /// <summary>Its job was cancelled.</summary>
    Canceled,

    /// <summary>Not run, because an earlier step failed or the workflow was cancelled.</summary>
    Skipped,
}
