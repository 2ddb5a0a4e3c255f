using Pipeline.Jobs;

namespace Pipeline.Client;

public partial class PipelineClient
{
    /// <summary>Creates or updates a schedule from a spec that has a <c>schedule</c> field.</summary>
    public Task<ScheduleView> ScheduleAsync(ReadOnlyMemory<byte> spec, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, "api/jobs", Json(spec), ClientJson.Default.ScheduleView, cancellationToken);

    /// <summary>Lists all schedules.</summary>
    public Task<ScheduleList> ListSchedulesAsync(CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, "api/schedules", null, ClientJson.Default.ScheduleList, cancellationToken);

    /// <summary>Gets a schedule, including its spec.</summary>
    public Task<ScheduleView> GetScheduleAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, SchedulePath(name), null, ClientJson.Default.ScheduleView, cancellationToken);

    /// <summary>Pauses a schedule.</summary>
    public Task PauseScheduleAsync(string name, CancellationToken cancellationToken = default) => SendAsync(HttpMethod.Post, $"{SchedulePath(name)}/pause", null, cancellationToken);

    /// <summary>Resumes a schedule.</summary>
    public Task ResumeScheduleAsync(string name, CancellationToken cancellationToken = default) => SendAsync(HttpMethod.Post, $"{SchedulePath(name)}/resume", null, cancellationToken);

    /// <summary>Runs a schedule's job immediately.</summary>
    public Task<JobAccepted> RunScheduleAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, $"{SchedulePath(name)}/run", null, ClientJson.Default.JobAccepted, cancellationToken);

    /// <summary>Deletes a schedule. Its jobs are retained.</summary>
    public Task DeleteScheduleAsync(string name, CancellationToken cancellationToken = default) => SendAsync(HttpMethod.Delete, SchedulePath(name), null, cancellationToken);

    private string SchedulePath(string name) => $"api/schedules/{Segment(name, "schedule name")}";
}
