using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>The HTTP API of workflows and backfills, beyond that of all jobs.</summary>
public sealed class WorkflowFunctions(JobService jobs)
{
    /// <summary>Returns the steps of a workflow, with their dependencies, statuses and jobs.</summary>
    [Function("ListWorkflowSteps")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(WorkflowSteps))]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> StepsAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/steps")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => Responses.Ok(await jobs.Workflows.GetStepsAsync(client, id, cancellationToken));

    /// <summary>Runs a spec for each date of a range, as one workflow: 202. Dates that were backfilled before are not run again.</summary>
    [Function("StartBackfill")]
    [RequiresRole(Role.Submitter)]
    [NotAudited(JobsFunctions.AuditedByUse)]
    [Takes(Spec = "job")]
    [Query("from", "The first date, as 2026-11-01.", Required = true)]
    [Query("to", "The last date, inclusive.", Required = true)]
    [Query("parallel", "Maximum number of runs at once. With 1, they run in order, and a failure stops the rest.",
        1, WorkflowSpec.MaxParallelSteps, 1)]
    [Query("rerun", "1: also runs dates that were backfilled before.", 0, 1, 0)]
    [Answers(202, typeof(JobAccepted), Headers = ["Location: The workflow's URL."])]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> BackfillAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/backfills")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var json = await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken);
        var query = request.Query;
        var parallel = (int)(Responses.Number(query, "parallel", 1, WorkflowSpec.MaxParallelSteps) ?? 1);
        var range = new BackfillRange(Date(query, "from"), Date(query, "to"), parallel, Responses.Number(query, "rerun", 0, 1) == 1);
        var id = await new Backfills(jobs).StartAsync(client, json, range, cancellationToken);
        return JobsFunctions.Accepted(request, client, id, WorkflowSpec.Kind);
    }

    private static DateOnly Date(IQueryCollection query, string name) => BackfillSpec.Date(query[name]) ?? throw new SpecException(
        "", $"'{name}' must be a date such as 2026-11-01; got '{SpecValue.Shorten(query[name].ToString())}'.", ProblemTypes.InvalidRequest);
}
