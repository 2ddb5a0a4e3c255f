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

    /// <summary>Collects all rows that have a value: 202. The job's report says where they are, and <c>GET /api/subjects/{id}/export</c> gives them.</summary>
    [Function("ExportSubject")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(SubjectQuery))]
    [Answers(202, typeof(SubjectStarted), Headers = ["Location: The job's address."])]
    [MayFail(ProblemTypes.StorageFull)]
    public Task<IActionResult> ExportAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/subjects/export")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => StartAsync(request, client, SubjectJobKind.Export, cancellationToken);

    /// <summary>Erases all rows that have a value, with earlier versions of their tables: 202.</summary>
    [Function("ForgetSubject")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(SubjectQuery))]
    [Answers(202, typeof(SubjectStarted), Headers = ["Location: The job's address."])]
    [MayFail(ProblemTypes.StorageFull)]
    public Task<IActionResult> ForgetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/subjects/forget")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => StartAsync(request, client, SubjectJobKind.Forget, cancellationToken);

    /// <summary>Gives all rows that a job has collected: a zip archive with a file of JSON lines for each place, and an index.</summary>
    [Function("GetSubjectExport")]
    [RequiresRole(Role.Operator)]
    [Audited(AuditedAttribute.Export)]
    [Answers(200, "application/zip")]
    [MayFail(ProblemTypes.Policy)]
    public Task<IActionResult> DownloadAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/subjects/{id}/export")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => Responses.GuardAsync(async () =>
    {
        var job = await _jobs.GetAsync(client, id, SubjectJobKind.Name, cancellationToken);
        if (await _store.FindAsync(JobFiles.Results, SubjectWork.Archive(job.Id), cancellationToken) is null)
            throw new NotFoundException($"Job '{id}' has no export: it is {job.Status}, or it was not to collect anything.");
        return new FileStreamResult(await _store.OpenReadAsync(JobFiles.Results, SubjectWork.Archive(job.Id), cancellationToken), "application/zip") { FileDownloadName = $"{job.Id}.zip" };
    });

    /// <summary>Says whether a report is as this app has signed it.</summary>
    [Function("VerifySubjectReport")]
    [RequiresRole(Role.Reader)]
    [NotAudited("It changes nothing.")]
    [Takes(typeof(SignedSubjectReport))]
    [Answers(200, typeof(SubjectReportCheck))]
    public Task<IActionResult> VerifyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/subjects/verify")] HttpRequest request,
        CancellationToken cancellationToken) => Responses.GuardAsync(async () =>
            Responses.Ok(await _reports.CheckAsync(await Responses.ReadBodyAsync(request, MaxReportBytes, cancellationToken), cancellationToken)));

    private Task<IActionResult> StartAsync(HttpRequest request, DurableTaskClient client, string action, CancellationToken cancellationToken) => Responses.GuardAsync(async () =>
    {
        var (json, references) = await _requests.KeepAsync(action, await Responses.ReadBodyAsync(request, MaxBytes, cancellationToken), cancellationToken);
        var (id, _) = await _jobs.SubmitAsync(client, json, null, cancellationToken);
        request.HttpContext.Response.Headers.Location = $"/api/jobs/{id}";
        return Responses.Ok(new SubjectStarted(id, references), StatusCodes.Status202Accepted);
    });
}

/// <summary>Whom to look for.</summary>
/// <param name="Match">Columns with their values, each as <c>COLUMN=VALUE</c>: a row that has one of them is about this person.</param>
public sealed record SubjectQuery(IReadOnlyList<string> Match);

/// <summary>The answer to a question about a person.</summary>
/// <param name="Id">The job.</param>
/// <param name="References">For each column a keyed hash of its value, by which reports and the audit log name this person.</param>
public sealed record SubjectStarted(string Id, IReadOnlyList<string> References);
