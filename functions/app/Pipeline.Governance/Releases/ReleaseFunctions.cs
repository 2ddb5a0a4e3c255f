using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;

namespace Pipeline.Governance;

/// <summary>The HTTP API of releases: totals of data that may not leave its region.</summary>
public sealed class ReleaseFunctions(ReleaseApprovals releases, ReleaseTotals totals, JobService jobs)
{
    /// <summary>Lists releases.</summary>
    [Function("ListReleases")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(ReleaseList))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/releases")] HttpRequest request,
        CancellationToken cancellationToken) => Responses.Ok(await releases.ListAsync(cancellationToken));

    /// <summary>Returns a release and its dataset's remaining privacy budget.</summary>
    [Function("GetRelease")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(ReleaseView))]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/releases/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => Responses.Ok(await releases.GetAsync(name, cancellationToken));

    /// <summary>Approves releasing a query's totals to other regions, replacing any earlier release with this name.</summary>
    [Function("PutRelease")]
    [RequiresRole(Role.Operator)]
    [Takes]
    [Query("changeBudget", "1: changes the privacy budget shared by the dataset's releases.", 0, 1, 0)]
    [Answers(200, typeof(ReleaseView))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> PutAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/releases/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var json = await Responses.ReadBodyAsync(request, ReleaseSpec.MaxBytes, cancellationToken);
        return Responses.Ok(await releases.ApproveAsync(name, json, Responses.Number(request.Query, "changeBudget", 0, 1) == 1, cancellationToken));
    }

    /// <summary>Revokes a release, so that no region receives its totals any more.</summary>
    [Function("DeleteRelease")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/releases/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await releases.DeleteAsync(name, cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Returns the released totals to another region's app: 200, or 202 while they are being computed. The caller sends its
    /// region's key as <c>x-pipeline-token</c> or <c>Authorization: Bearer KEY</c>.</summary>
    [Function("GetReleasedTotals")]
    [OpenToAll]
    [NotAudited("Each response has its own audit record, which names the region.")]
    [Answers(200, typeof(ReleaseAnswer))]
    [Answers(202)]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> TotalsAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/releases/{name}/totals")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var region = totals.RegionOf(VolunteerToken.Of(request));
        new Caller(Role.Submitter, $"region:{region}").SetOn(request.HttpContext);
        Storage.AccessContext.Leave(); // An operator has approved the release.
        return await totals.AnswerAsync(new HubJobs(jobs, client), name, region, cancellationToken) is { } answer ? Responses.Ok(answer) : new StatusCodeResult(StatusCodes.Status202Accepted);
    }
}
