using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The HTTP API of what is kept of people: it is collected or erased by a job.</summary>
public sealed class SubjectFunctions
{
    private const int MaxBytes = 1 << 20;
    private const int MaxReportBytes = 32 << 20;

    private readonly SubjectRequests _requests;
    private readonly SubjectReports _reports;
    private readonly JobService _jobs;
    private readonly IObjectStore _store;

    /// <summary>Made for each call.</summary>
    public SubjectFunctions(SubjectRequests requests, SubjectReports reports, JobService jobs, IObjectStore store) => (_requests, _reports, _jobs, _store) =
        (requests, reports, jobs, store);

    /// <summary>Exports all rows that contain a value: 202. The job's report lists where they were found; <c>GET
    /// /api/subjects/{id}/export</c> returns them.</summary>
    [Function("ExportSubject")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(SubjectQuery))]
    [Answers(202, typeof(SubjectStarted), Headers = ["Location: The job's URL."])]
    [MayFail(ProblemTypes.StorageFull)]
    public Task<IActionResult> ExportAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/subjects/export")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => StartAsync(request, client, SubjectJobKind.Export, cancellationToken);

    /// <summary>Erases all rows that contain a value, including earlier versions of their tables: 202.</summary>
    [Function("ForgetSubject")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(SubjectQuery))]
    [Answers(202, typeof(SubjectStarted), Headers = ["Location: The job's URL."])]
    [MayFail(ProblemTypes.StorageFull)]
    public Task<IActionResult> ForgetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/subjects/forget")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => StartAsync(request, client, SubjectJobKind.Forget, cancellationToken);

    /// <summary>Returns all rows that a job exported: a zip archive with one JSON Lines file per location, and an index.</summary>
    [Function("GetSubjectExport")]
    [RequiresRole(Role.Operator)]
    [Audited(AuditedAttribute.Export)]
    [Answers(200, "application/zip")]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> DownloadAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/subjects/{id}/export")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var job = await _jobs.GetAsync(client, id, SubjectJobKind.Name, cancellationToken);
        if (await _store.FindAsync(JobFiles.Results, SubjectWork.Archive(job.Id), cancellationToken) is null)
            throw new NotFoundException($"Job '{id}' has no export: it is {job.Status}, or it is not an export job.");
        return new FileStreamResult(await _store.OpenReadAsync(JobFiles.Results, SubjectWork.Archive(job.Id), cancellationToken), "application/zip") { FileDownloadName = $"{job.Id}.zip" };
    }

    /// <summary>Verifies that a report was signed by this app and has not been modified.</summary>
    [Function("VerifySubjectReport")]
    [RequiresRole(Role.Reader)]
    [NotAudited("It changes nothing.")]
    [Takes(typeof(SignedSubjectReport))]
    [Answers(200, typeof(SubjectReportCheck))]
    public async Task<IActionResult> VerifyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/subjects/verify")] HttpRequest request,
        CancellationToken cancellationToken) =>
            Responses.Ok(await _reports.CheckAsync(await Responses.ReadBodyAsync(request, MaxReportBytes, cancellationToken), cancellationToken));

    private async Task<IActionResult> StartAsync(HttpRequest request, DurableTaskClient client, string action, CancellationToken cancellationToken)
    {
        var subject = SubjectRequests.Read(await Responses.ReadBodyAsync(request, MaxBytes, cancellationToken));
        // Not in the job, whose tasks have no client of the task hub.
        if (action == SubjectJobKind.Forget) await ErasedErrors.EraseAsync(_jobs, _store, client, subject, cancellationToken);
        var (json, references) = await _requests.KeepAsync(action, subject, cancellationToken);
        var (id, _) = await _jobs.SubmitAsync(client, json, null, cancellationToken);
        request.HttpContext.Response.Headers.Location = $"/api/jobs/{id}";
        return Responses.Ok(new SubjectStarted(id, references), StatusCodes.Status202Accepted);
    }
}

/// <summary>Identifies the data subject to search for.</summary>
/// <param name="Match">Columns and values, each as <c>COLUMN=VALUE</c>. A row that matches any of them belongs to the subject.</param>
internal sealed record SubjectQuery(IReadOnlyList<string> Match);

/// <summary>The response to a data subject request.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="References">A keyed hash of each column's value, which identifies the subject in reports and the audit log.</param>
internal sealed record SubjectStarted(string Id, IReadOnlyList<string> References);
