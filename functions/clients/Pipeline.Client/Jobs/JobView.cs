using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>A job (<c>GET /api/jobs/{id}</c>).</summary>
/// <param name="Id">The job's id, which is its orchestration's instance id.</param>
/// <param name="Kind">The kind of job, for example <c>batch</c>.</param>
/// <param name="Name">The name from the job's spec.</param>
/// <param name="Status">The job's status.</param>
/// <param name="CreatedAt">When it was accepted.</param>
/// <param name="UpdatedAt">When its state last changed.</param>
/// <param name="Progress">The job's progress; null before its first step.</param>
/// <param name="Output">The job's output; null unless it has completed.</param>
/// <param name="Error">Why the job failed; null unless it has failed.</param>
/// <param name="Tasks">The stages and slowest tasks, for job kinds that report them; null in a list.</param>
public sealed record JobView(
    string Id,
    string Kind,
    string Name,
    JobStatus Status,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt,
    JobProgress? Progress,
    JobOutput? Output,
    JobError? Error,
    JobTasks? Tasks = null)
{
    /// <summary>Who the job runs as, such as <c>user:anna</c>; null if it has no owner.</summary>
    public string? Owner { get; init; }

    /// <summary>What the job does and to what, such as <c>refresh sales</c>; null if only its name tells.</summary>
    public string? Title { get; init; }
}

/// <summary>The status of a job, serialised by name in JSON.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobStatus>))]
public enum JobStatus
{
    /// <summary>Accepted, not yet started.</summary>
    Pending,

    /// <summary>In progress.</summary>
    Running,

    /// <summary>Suspended by an operator; continues when resumed.</summary>
    Suspended,

    /// <summary>Finished; the result is available.</summary>
    Completed,

    /// <summary>Failed; <see cref="JobView.Error"/> gives the reason.</summary>
    Failed,

    /// <summary>Cancelled by <c>DELETE /api/jobs/{id}</c>.</summary>
    Canceled,
}

/// <summary>One page of jobs, newest first (<c>GET /api/jobs</c>).</summary>
/// <param name="Jobs">The jobs on this page.</param>
/// <param name="ContinuationToken">The <c>continuationToken</c> for the next page; null on the last page.</param>
public sealed record JobPage(IReadOnlyList<JobView> Jobs, string? ContinuationToken);
