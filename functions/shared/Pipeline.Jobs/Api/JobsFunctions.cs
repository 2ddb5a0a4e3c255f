using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The HTTP API of jobs.</summary>
public sealed class JobsFunctions(JobService jobs, ScheduleService schedules, JobResultReader results, IObjectStore store)
{
    /// <summary>Why what starts jobs has no record of its own in the audit log.</summary>
    internal const string AuditedByUse = "Recorded by the data policy checks, with its inputs and outputs.";

    private const string Binary = "application/octet-stream";

    private readonly JobDataAccess _access = new(jobs, store);

    /// <summary>Validates a spec and starts its job: 202. A spec with a schedule creates or updates the schedule instead: 201 or
    /// 200.</summary>
    [Function("SubmitJob")]
    [RequiresRole(Role.Submitter)]
    [NotAudited(AuditedByUse)]
    [Takes(Spec = "job")]
    [Query("id", "The job's id, if the spec has none.")]
    [Answers(202, typeof(JobAccepted), Headers = ["Location: The job's URL."])]
    [Answers(201, typeof(ScheduleView), Headers = ["Location: The schedule's URL."])]
    [Answers(200, typeof(ScheduleView), Headers = ["Location: The schedule's URL."])]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> SubmitAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/jobs")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var json = await Responses.ReadBodyAsync(request, SpecJson.MaxBytesWithQuery, cancellationToken);
        var chosen = NullIfEmpty(request.Query["id"]);
        if (await schedules.PutAsync(client, json, chosen, cancellationToken) is var (schedule, isNew))
        {
            request.HttpContext.Response.Headers.Location = $"/api/schedules/{schedule.Name}";
            return Responses.Ok(schedule, isNew ? StatusCodes.Status201Created : StatusCodes.Status200OK);
        }
        var (id, kind) = await jobs.SubmitAsync(client, json, chosen, cancellationToken);
        return Accepted(request, client, id, kind);
    }

    /// <summary>
    /// Starts a new job with the same spec as an existing one: 202. A workflow continues at its failed steps; with <c>corrected=1</c>, the
    /// body is its corrected spec.
    /// </summary>
    [Function("RestartJob")]
    [RequiresRole(Role.Submitter)]
    [NotAudited(AuditedByUse)]
    [Query("corrected", "1: the body is the workflow's corrected spec. Steps that it changes run again, with those after them.", 0, 1, 0)]
    [Answers(202, typeof(JobAccepted), Headers = ["Location: The job's URL."])]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull, ProblemTypes.InvalidSpec)]
    public async Task<IActionResult> RestartAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/jobs/{id}/restart")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        await _access.EnsureSpecAsync(id, cancellationToken);
        var (started, kind) = Responses.Number(request.Query, "corrected", 0, 1) == 1
            ? await jobs.RestartAsync(
                client, id, await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken), cancellationToken)
            : await jobs.RestartAsync(client, id, cancellationToken);
        return Accepted(request, client, started, kind);
    }

    /// <summary>Returns a job's spec as it was accepted, with placeholders such as <c>{today}</c> replaced by dates.</summary>
    [Function("GetJobSpec")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Read)]
    [Answers(200, "application/json")]
    public async Task<IActionResult> SpecAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/spec")] HttpRequest request,
        string id,
        CancellationToken cancellationToken)
    {
        await _access.EnsureSpecAsync(id, cancellationToken);
        return new FileContentResult(await jobs.GetSpecAsync(id, cancellationToken), "application/json");
    }

    /// <summary>Returns a job's execution plan without running it.</summary>
    [Function("PlanJob")]
    [RequiresRole(Role.Submitter)]
    [NotAudited(AuditedByUse)]
    [Takes(Spec = "job")]
    [Answers(200, typeof(JobPlan))]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> PlanAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/jobs/plan")] HttpRequest request,
        CancellationToken cancellationToken) =>
            Responses.Ok(await jobs.PlanAsync(
                await Responses.ReadBodyAsync(request, SpecJson.MaxBytesWithQuery, cancellationToken), cancellationToken));

    /// <summary>Lists jobs, newest first.</summary>
    [Function("ListJobs")]
    [RequiresRole(Role.Reader)]
    [Query("kind", "Only jobs of this kind.")]
    [Query("status", "Only jobs with this status.", Words = typeof(JobStatus))]
    [Query("top", "Maximum number of jobs.", 1, 1_000, 50)]
    [Query("continuationToken", "The continuationToken from the previous page.")]
    [Answers(200, typeof(JobPage))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var query = request.Query;
        var top = Responses.Top(query, 50, 1_000);
        JobStatus? status = null;
        if (query["status"].ToString() is { Length: > 0 } word)
        {
            status = Enum.TryParse<JobStatus>(word, ignoreCase: true, out var parsed) && Enum.IsDefined(parsed)
                ? parsed
                : throw new SpecException("",
                    $"'{word}' is not a status. Valid statuses: {string.Join(", ", Enum.GetNames<JobStatus>())}.",
                    ProblemTypes.InvalidRequest);
        }
        var page = await jobs.ListAsync(client, NullIfEmpty(query["kind"]), status, top, NullIfEmpty(query["continuationToken"]), cancellationToken);
        return Responses.Ok(page);
    }

    /// <summary>Returns a job. With <c>waitSeconds</c>, responds when the job's status or progress changes or the timeout
    /// expires.</summary>
    [Function("GetJob")]
    [RequiresRole(Role.Reader)]
    [Query("waitSeconds", "Long polling: the maximum time to wait for an unfinished job to change.", 0, JobWait.MaxSeconds, 0)]
    [Answers(200, typeof(JobView))]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var wait = TimeSpan.FromSeconds(Responses.Number(request.Query, "waitSeconds", 0, JobWait.MaxSeconds) ?? 0);
        return Responses.Ok(await jobs.GetNextAsync(client, id, wait, cancellationToken));
    }

    /// <summary>Returns the rows of a completed job, page by page or as a single file.</summary>
    /// <remarks>A grid job that has not completed returns the rows that are validated, with a warning.</remarks>
    [Function("GetJobResult")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Read)]
    [Query("top", "Maximum number of rows.", 1, 100_000, 1_000)]
    [Query("continuationToken", "The continuationToken from the previous page.")]
    [Query("format", ResultFile.AboutFormat, Words = typeof(ResultFormat))]
    [Query("excel", ResultFile.AboutExcel, 0, 1, 0)]
    [Answers(200, typeof(JobResult))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> ResultAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/result")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var job = await jobs.GetAsync(client, id, cancellationToken);
        PartialResult? partial = null;
        if (job.Output is null)
        {
            var kinds = request.HttpContext.RequestServices?.GetServices<IPartialResults>() ?? [];
            partial = await PartialResult.FindAsync(kinds, job, cancellationToken) ?? throw NoResult(job);
            job = job with { Output = partial.Output };
        }

        if (ResultFile.FormatOf(request) is { } format)
        {
            await _access.EnsureResultAsync(job, isPreview: false, cancellationToken);
            var file = await results.ExportAsync(
                job.Output, format, ResultFile.IsForExcel(request), Responses.Number(request.Query, "top", 1), cancellationToken);
            foreach (var warning in partial?.Warnings ?? [])
                request.HttpContext.Response.Headers.Append(JobResult.WarningHeader, Uri.EscapeDataString(warning));
            return ResultFile.Answer(file, format, job.Name);
        }

        var top = Responses.Top(request.Query, 1_000, 100_000);
        var token = NullIfEmpty(request.Query["continuationToken"]);
        var isPreview = job.Output.Rows <= JobDataAccess.PreviewRows || (token is null && top <= JobDataAccess.PreviewRows);
        await _access.EnsureResultAsync(job, isPreview, cancellationToken);
        return Responses.Ok(partial is null
            ? await results.ReadAsync(job.Output, top, cancellationToken, token)
            : await partial.ReadAsync(results, top, token, cancellationToken));
    }

    /// <summary>Returns an artifact of a completed job, for example an image.</summary>
    /// <remarks>An analyst also gets the file that a COPY TO has written, unless the file has changed since: 409.</remarks>
    [Function("GetJobArtifact")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Export)]
    [Answers(200, "image/png")]
    [Answers(200, "application/octet-stream")]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> ArtifactAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/artifacts/{file}")] HttpRequest request,
        string id,
        string file,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var job = await jobs.GetAsync(client, id, cancellationToken);
        var named = (job.Output?.Artifacts ?? []).Where(artifact => !artifact.EndsWith('/')).ToList();
        var found = named.Find(artifact => artifact.EndsWith($"/{file}", StringComparison.Ordinal))
            ?? await FindInFoldersAsync(job.Output?.Artifacts ?? [], file, cancellationToken);
        if (found is null)
        {
            var export = job.Output is null ? null : (await ExportState.FindAsync(store, id, cancellationToken))?.File;
            if (export?.Artifact() == file && jobs.Datasets is { } datasets)
                return new FileStreamResult(await new ExportDownload(datasets).OpenAsync(id, export, cancellationToken), Binary);
            var names = named.Select(artifact => artifact[(artifact.LastIndexOf('/') + 1)..]).Append(export?.Artifact()).OfType<string>();
            throw new NotFoundException($"Job '{id}' has no file '{file}'.{NearestName.Hint(file, names)}");
        }

        var slash = found.IndexOf('/', StringComparison.Ordinal);
        // Nothing but pictures is shown: another file that looks like a page must not become one.
        var type = file.EndsWith(".png", StringComparison.Ordinal) ? "image/png" : Binary;
        return new FileStreamResult(await store.OpenReadAsync(found[..slash], found[(slash + 1)..], cancellationToken), type);
    }

    // An artifact that ends with a slash stands for the files in that folder.
    private async Task<string?> FindInFoldersAsync(IEnumerable<string> artifacts, string file, CancellationToken cancellationToken)
    {
        foreach (var parts in artifacts.Where(artifact => artifact.EndsWith('/')).Select(folder => folder.Split('/', 2)))
        {
            if (ObjectName.IsSegment(file) && await store.FindAsync(parts[0], parts[1] + file, cancellationToken) is { } blob)
                return $"{parts[0]}/{blob.Path}";
        }
        return null;
    }

    /// <summary>Cancels a job: 202. With <c>purge=1</c>, deletes a finished job and its result.</summary>
    /// <remarks>An analyst may do so only for their own queries.</remarks>
    [Function("CancelJob")]
    [DefersAudit]
    [RequiresRole(Role.Analyst)]
    [Query("purge", "1: deletes a finished job and its result. Datasets and models that it created are retained.", 0, 1, 0)]
    [Answers(202, typeof(JobCanceled))]
    [Answers(204)]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> CancelAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/jobs/{id}")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        AnalystJobs.EnsureOwn(id);
        if (Responses.Number(request.Query, "purge", 0, 1) == 1)
        {
            await jobs.DeleteAsync(client, id, cancellationToken);
            return new NoContentResult();
        }

        await jobs.CancelAsync(client, id, cancellationToken);
        return Responses.Ok(new JobCanceled(id, JobStatus.Canceled), StatusCodes.Status202Accepted);
    }

    /// <summary>The answer to a job that was accepted.</summary>
    internal static IActionResult Accepted(HttpRequest request, DurableTaskClient client, string id, string kind)
    {
        request.HttpContext.Response.Headers.Location = $"/api/jobs/{id}";
        // The management URLs carry a key that opens the whole of the Durable HTTP API.
        var urls = Caller.Of(request)?.Has(Role.Operator) == true ? client.CreateHttpManagementPayload(id) : null;
        return Responses.Ok(
            new JobAccepted(id, kind, urls?.StatusQueryGetUri, urls?.SendEventPostUri, urls?.TerminatePostUri, urls?.SuspendPostUri, urls?.ResumePostUri, urls?.PurgeHistoryDeleteUri),
            StatusCodes.Status202Accepted);
    }

    private static ConflictException NoResult(JobView job)
    {
        var advice = job.Status == JobStatus.Canceled ? "Restart it." : "Try again when it is Completed.";
        return new ConflictException($"Job '{job.Id}' has no result: it is {job.Status}. {job.Error?.Message ?? advice}");
    }

    private static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;
}
