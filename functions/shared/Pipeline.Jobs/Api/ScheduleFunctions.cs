using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>The HTTP API of schedules, and their clock. <c>POST /api/jobs</c> makes them.</summary>
public sealed class ScheduleFunctions(ScheduleService schedules)
{
    /// <summary>Starts the jobs whose time has come. What it misses while no host runs, it makes up for: schedules know how far they have come.</summary>
    /// <remarks><c>MinuteTick</c> calls this every minute. Its own timer fires once a day.</remarks>
    [Function("StartScheduledJobs")]
    public Task StartAsync([TimerTrigger("30 15 3 * * *", UseMonitor = false)] TimerInfo timer, [DurableClient] DurableTaskClient client, CancellationToken cancellationToken) =>
        schedules.StartDueAsync(client, cancellationToken);

    /// <summary>Lists schedules with their next and last runs.</summary>
    [Function("ListSchedules")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(ScheduleList))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/schedules")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => Responses.Ok(await schedules.ListAsync(client, cancellationToken));

    /// <summary>Returns a schedule and its spec.</summary>
    [Function("GetSchedule")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(ScheduleView))]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/schedules/{name}")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => Responses.Ok(await schedules.GetAsync(client, name, cancellationToken));

    /// <summary>Lists a schedule's last 50 runs, newest first.</summary>
    [Function("ListScheduleRuns")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(ScheduleRuns))]
    public async Task<IActionResult> ListRunsAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/schedules/{name}/runs")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => Responses.Ok(await schedules.ListRunsAsync(client, name, cancellationToken));

    /// <summary>Pauses a schedule: it starts no jobs until it is resumed.</summary>
    [Function("PauseSchedule")]
    [DefersAudit]
    [RequiresRole(Role.Submitter)]
    [Answers(200, typeof(ScheduleView))]
    public async Task<IActionResult> PauseAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/schedules/{name}/pause")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) =>
            Responses.Ok(await schedules.SetStatusAsync(client, name, ScheduleState.Paused, cancellationToken));

    /// <summary>Resumes a paused schedule from its next scheduled time.</summary>
    [Function("ResumeSchedule")]
    [DefersAudit]
    [RequiresRole(Role.Submitter)]
    [Answers(200, typeof(ScheduleView))]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> ResumeAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/schedules/{name}/resume")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) =>
            Responses.Ok(await schedules.SetStatusAsync(client, name, ScheduleState.Active, cancellationToken));

    /// <summary>Runs a schedule's job immediately: 202.</summary>
    [Function("RunSchedule")]
    [RequiresRole(Role.Submitter)]
    [NotAudited(JobsFunctions.AuditedByUse)]
    [Answers(202, typeof(JobAccepted), Headers = ["Location: The job's URL."])]
    [MayFail(ProblemTypes.Policy, ProblemTypes.StorageFull, ProblemTypes.InvalidSpec)]
    public async Task<IActionResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/schedules/{name}/run")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var (id, kind) = await schedules.RunAsync(client, name, cancellationToken);
        return JobsFunctions.Accepted(request, client, id, kind);
    }

    /// <summary>Deletes a schedule. Its jobs are retained.</summary>
    [Function("DeleteSchedule")]
    [DefersAudit]
    [RequiresRole(Role.Submitter)]
    [Answers(204)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/schedules/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await schedules.DeleteAsync(name, cancellationToken);
        return new NoContentResult();
    }
}
