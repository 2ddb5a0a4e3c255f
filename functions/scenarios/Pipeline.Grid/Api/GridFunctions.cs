using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Limits;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Signing;
using Pipeline.Grid.Uploads;
using Pipeline.Grid.Volunteers;
using Pipeline.Grid.Wire;

namespace Pipeline.Grid;

/// <summary>The HTTP API that volunteers' clients speak. The Functions host lets everybody through; the bearer token says who it is.</summary>
public sealed class GridFunctions(
    GridGate gate,
    GridLimits limits,
    VolunteerRegistry registry,
    IGridScheduler scheduler,
    ProjectKeyStore keys,
    ResultUploads uploads,
    IEnumerable<IGridApplication> applications,
    GridWakeups wakeups,
    TimeProvider time)
{
    // After work, and after an answer that waited for some, there is nothing to wait for.
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(1);

    /// <summary>Registers a volunteer, unless the project takes only invited ones.</summary>
    [Function("RegisterVolunteer")]
    [OpenToAll]
    [Takes(typeof(VolunteerRequest))]
    [Answers(201, typeof(VolunteerAnswer))]
    [MayFail(ProblemTypes.Forbidden, ProblemTypes.TooManyRequests, ProblemTypes.StorageFull)]
    public Task<IActionResult> RegisterVolunteerAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/grid/volunteers")] HttpRequest request,
        CancellationToken cancellationToken) => gate.AnybodyAsync(request, async () =>
    {
        if (gate.RequiresInvitations)
            throw Invitations.Missing();
        limits.CountRegistration(ClientAddress.Of(request.HttpContext));
        var wish = await GridGate.ReadAsync<VolunteerRequest>(request, WireChecks.Check, cancellationToken);
        return GridGate.Ok(await registry.RegisterVolunteerAsync(wish, cancellationToken), StatusCodes.Status201Created);
    });

    /// <summary>Changes the name of the calling volunteer.</summary>
    [Function("RenameVolunteer")]
    [RequiresRole(Role.Volunteer)]
    [Takes(typeof(VolunteerRequest))]
    [Answers(204)]
    [MayFail(ProblemTypes.TooManyRequests, ProblemTypes.StorageFull)]
    public Task<IActionResult> RenameVolunteerAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "put", Route = "api/grid/volunteer")] HttpRequest request,
        CancellationToken cancellationToken) => gate.VolunteerAsync(request, async volunteerId =>
    {
        limits.CountRegistration(volunteerId);
        var wish = await GridGate.ReadAsync<VolunteerRequest>(request, WireChecks.Check, cancellationToken);
        await registry.RenameAsync(volunteerId, wish.Name.Trim(), cancellationToken);
        return new NoContentResult();
    });

    /// <summary>Registers a host for the volunteer identified by the token.</summary>
    [Function("RegisterGridHost")]
    [RequiresRole(Role.Volunteer)]
    [Takes(typeof(HostRequest))]
    [Answers(201, typeof(HostAnswer))]
    [MayFail(ProblemTypes.TooManyRequests, ProblemTypes.StorageFull)]
    public Task<IActionResult> RegisterHostAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/grid/hosts")] HttpRequest request,
        CancellationToken cancellationToken) => gate.VolunteerAsync(request, async volunteerId =>
    {
        limits.CountRegistration(ClientAddress.Of(request.HttpContext));
        limits.CountRegistration(volunteerId);
        var facts = await GridGate.ReadAsync<HostRequest>(request, WireChecks.Check, cancellationToken);
        var key = await keys.GetAsync(cancellationToken);
        var (host, token) = await registry.RegisterHostAsync(volunteerId, host => scheduler.RegisterHostAsync(host, facts.Facts, cancellationToken), cancellationToken);
        return GridGate.Ok(new HostAnswer(host.HostId, token, key.Public.ToAnswer()), StatusCodes.Status201Created);
    });

    /// <summary>Returns the statistics of the calling host.</summary>
    [Function("GetOwnGridHost")]
    [RequiresRole(Role.Volunteer)]
    [Answers(200, typeof(HostStatistics))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.NotFound, ProblemTypes.TooManyRequests)]
    public Task<IActionResult> OwnHostAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/grid/host")] HttpRequest request,
        CancellationToken cancellationToken) => gate.HostAsync(request, async host =>
            GridGate.Ok(await scheduler.HostAsync(host, cancellationToken) ?? throw new NotFoundException(
                "This host is not registered with the scheduler. Register it with PUT /api/grid/host.")));

    /// <summary>Updates the details of the calling host.</summary>
    [Function("PutOwnGridHost")]
    [RequiresRole(Role.Volunteer)]
    [Takes(typeof(HostRequest))]
    [Answers(204)]
    [MayFail(ProblemTypes.NotFound, ProblemTypes.TooManyRequests, ProblemTypes.StorageFull)]
    public Task<IActionResult> PutOwnHostAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "put", Route = "api/grid/host")] HttpRequest request,
        CancellationToken cancellationToken) => gate.HostAsync(request, async host =>
    {
        var facts = await GridGate.ReadAsync<HostRequest>(request, WireChecks.Check, cancellationToken);
        await scheduler.RegisterHostAsync(host, facts.Facts, cancellationToken);
        return new NoContentResult();
    });

    /// <summary>Assigns tasks to the calling host; may long-poll until work is available.</summary>
    [Function("RequestGridWork")]
    [RequiresRole(Role.Volunteer)]
    [Takes(typeof(WorkRequest))]
    [Answers(200, typeof(WorkAnswer))]
    [MayFail(ProblemTypes.NotFound, ProblemTypes.TooManyRequests, ProblemTypes.StorageFull)]
    public Task<IActionResult> WorkAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/grid/work")] HttpRequest request,
        CancellationToken cancellationToken) => gate.WaitingHostAsync(request, () => GridGate.ReadAsync<WorkRequest>(request, WireChecks.Check, cancellationToken), async (host, wish, mayWait) =>
    {
        var wait = mayWait ? wish.WaitSeconds : 0;
        var assignments = await scheduler.RequestAsync(host, wish with { WaitSeconds = wait }, cancellationToken);
        var idleness = assignments.Count > 0 ? null : await scheduler.ExplainAsync(host, cancellationToken);
        var again = idleness is null || wait > 0 ? s_soon : limits.AskAgainAfter(idleness.MayGetWork);
        return GridGate.Ok(new WorkAnswer(await SignAsync(host, assignments, cancellationToken), again.TotalSeconds, time.GetUtcNow())
        {
            MaxInlineResultBytes = scheduler.MaxInlineResultBytes,
            Notice = idleness?.Notice,
        });
    });

    /// <summary>Reports the outcome of tasks.</summary>
    [Function("ReportGridResults")]
    [RequiresRole(Role.Volunteer)]
    [Takes(typeof(ReportRequest))]
    [Answers(200, typeof(ReportAnswers))]
    [MayFail(ProblemTypes.NotFound, ProblemTypes.TooManyRequests, ProblemTypes.StorageFull)]
    public Task<IActionResult> ReportAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/grid/reports")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => gate.HostAsync(request, async host =>
    {
        var reports = (await GridGate.ReadAsync<ReportRequest>(request, WireChecks.Check, cancellationToken)).Reports;
        var refusals = await MissingFilesAsync(host, reports, cancellationToken);
        var taken = reports.Where(report => !refusals.ContainsKey(report.ResultId)).ToList();
        var answers = new Queue<ReportAnswer>(taken.Count == 0 ? [] : await scheduler.ReportAsync(host, taken, cancellationToken));
        await WakeAsync(client, cancellationToken);
        return GridGate.Ok(new ReportAnswers([.. reports.Select(report => refusals.GetValueOrDefault(report.ResultId) ?? answers.Dequeue())]));
    });

    /// <summary>Reports a host's progress, and returns the tasks to abort and any resent tasks.</summary>
    [Function("GridHeartbeat")]
    [RequiresRole(Role.Volunteer)]
    [Takes(typeof(HeartbeatRequest))]
    [Answers(200, typeof(HeartbeatAnswer))]
    [MayFail(ProblemTypes.NotFound, ProblemTypes.TooManyRequests, ProblemTypes.StorageFull)]
    public Task<IActionResult> HeartbeatAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/grid/heartbeat")] HttpRequest request,
        CancellationToken cancellationToken) => gate.HostAsync(request, async host =>
    {
        var tasks = (await GridGate.ReadAsync<HeartbeatRequest>(request, WireChecks.Check, cancellationToken)).Tasks;
        var answer = await scheduler.HeartbeatAsync(host, tasks, cancellationToken);
        return GridGate.Ok(new HeartbeatAnswer(answer.Abort, await SignAsync(host, answer.Resend, cancellationToken), time.GetUtcNow(), limits.HeartbeatEvery.TotalSeconds));
    });

    /// <summary>Lists the project's signed applications.</summary>
    [Function("ListGridApplications")]
    [OpenToAll]
    [Answers(200, typeof(ApplicationList))]
    [MayFail(ProblemTypes.TooManyRequests)]
    public Task<IActionResult> ApplicationsAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/grid/applications")] HttpRequest request,
        CancellationToken cancellationToken) => gate.AnybodyAsync(request, async () =>
    {
        var key = await keys.GetAsync(cancellationToken);
        var versions = applications.Select(application => new ApplicationVersion(application.Name, application.Version));
        return GridGate.Ok(new ApplicationList([.. versions.Select(version => new SignedApplication(version, key.Sign(SignedContent.Of(version))))]));
    });

    /// <summary>Returns the project's public key.</summary>
    [Function("GetGridKey")]
    [OpenToAll]
    [Answers(200, typeof(ProjectKeyAnswer))]
    [MayFail(ProblemTypes.TooManyRequests)]
    public Task<IActionResult> KeyAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/grid/key")] HttpRequest request,
        CancellationToken cancellationToken) => gate.AnybodyAsync(request, async () => GridGate.Ok((await keys.GetAsync(cancellationToken)).Public.ToAnswer()));

    /// <summary>Returns statistics for all open jobs, or for one.</summary>
    [Function("GetGridStatistics")]
    [OpenToAll]
    [Query("job", "The job; all open ones by default.")]
    [Answers(200, typeof(GridStatistics))]
    [MayFail(ProblemTypes.NotFound, ProblemTypes.TooManyRequests)]
    public Task<IActionResult> StatisticsAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/grid/statistics")] HttpRequest request,
        CancellationToken cancellationToken) => gate.AnybodyAsync(request, async () =>
    {
        string? job = request.Query["job"];
        if (!string.IsNullOrEmpty(job) && !GridNames.IsId(job))
            throw new SpecException("", "'job' must be the id of a job.", ProblemTypes.InvalidRequest);
        return Responses.Ok(await scheduler.StatisticsAsync(string.IsNullOrEmpty(job) ? null : job, cancellationToken));
    });

    /// <summary>Lists volunteers by credit.</summary>
    [Function("GetGridLeaderboard")]
    [OpenToAll]
    [Query("top", "Maximum number of volunteers.", 1, 100, 20)]
    [Answers(200, typeof(Leaderboard))]
    [MayFail(ProblemTypes.TooManyRequests)]
    public Task<IActionResult> LeaderboardAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/grid/leaderboard")] HttpRequest request,
        CancellationToken cancellationToken) => gate.AnybodyAsync(request, async () =>
    {
        var rows = await scheduler.LeaderboardAsync(Responses.Top(request.Query, 20, 100), cancellationToken);
        return Responses.Ok(new Leaderboard(await registry.NameAsync(rows, cancellationToken)));
    });

    // A report of a file that is not there is refused here, so that the scheduler sees none without one. What is not open any more goes
    // through: a report may come again, and the scheduler knows what to say.
    private async Task<Dictionary<string, ReportAnswer>> MissingFilesAsync(HostKey host, IReadOnlyList<ResultReport> reports, CancellationToken cancellationToken)
    {
        // All at once: they share the log's next commit.
        var missing = await Task.WhenAll(reports.Where(report => report is { Success: true, Content: null }).Select(async report =>
            await scheduler.AssignmentAsync(host, report.ResultId, cancellationToken) is { } assignment && !await uploads.IsThereAsync(assignment, report.ResultBytes, cancellationToken) ? report : null));
        return missing.OfType<ResultReport>().DistinctBy(report => report.ResultId).ToDictionary(
            report => report.ResultId,
            report => new ReportAnswer(report.ResultId, ReportAnswer.Refused, $"No file of {report.ResultBytes} bytes was uploaded. Upload it, then report again."));
    }

    // Wakes the orchestrations of jobs whose results have come.
    private async Task WakeAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        foreach (var job in wakeups.Take())
        {
            try
            {
                await client.RaiseEventAsync(job, GridOrchestrator.ProgressEvent, true, cancellationToken);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                // What was reported is durable; an orchestration that was not woken, or has ended meanwhile, looks by itself or needs not.
            }
        }
    }

    private async Task<IReadOnlyList<SignedAssignment>> SignAsync(HostKey host, IReadOnlyList<Assignment> assignments, CancellationToken cancellationToken)
    {
        if (assignments.Count == 0)
            return [];
        var key = await keys.GetAsync(cancellationToken);
        return [.. assignments.Select(assignment => new SignedAssignment(assignment, key.Sign(SignedContent.Of(host.HostId, assignment))))];
    }
}
