using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Governance;

/// <summary>The HTTP API of policies and of the audit log.</summary>
public sealed class GovernanceFunctions(DatasetPolicies policies, AuditLog audit)
{
    /// <summary>Returns the regions where a dataset may be processed.</summary>
    [Function("GetDatasetPolicy")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(PolicyView))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> GetPolicyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/policy")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var policy = await policies.FindAsync(name, cancellationToken) ?? throw new NotFoundException($"Dataset '{name}' has no policy, so it may be processed anywhere.");
        return Responses.Ok(new PolicyView(policy.Regions));
    }

    /// <summary>Sets the regions where a dataset may be processed: <c>{"regions": ["westeurope"]}</c>. Existing derived data inherits the
    /// change.</summary>
    [Function("PutDatasetPolicy")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(PolicyView))]
    [Query("dryRun", "1: reports what would change without changing anything.", 0, 1, 0)]
    [Query("unknownRegions", "1: accepts region names as written, even if they look misspelt.", 0, 1, 0)]
    [Answers(200, typeof(PolicyChangeView))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.StorageFull)]
    public async Task<IActionResult> PutPolicyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/datasets/{name}/policy")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var policy = ResidencyPolicy.Parse(await Responses.ReadBodyAsync(request, ResidencyPolicy.MaxBytes, cancellationToken));
        return Responses.Ok(await policies.SetAsync(name, policy, IsSet(request, "unknownRegions"), IsSet(request, "dryRun"), cancellationToken));
    }

    /// <summary>Removes a dataset's policy, including from data that inherited it.</summary>
    [Function("DeleteDatasetPolicy")]
    [RequiresRole(Role.Operator)]
    [Query("dryRun", "1: reports what would change without changing anything.", 0, 1, 0)]
    [Answers(200, typeof(PolicyChangeView))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> DeletePolicyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/datasets/{name}/policy")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
            Responses.Ok(await policies.SetAsync(name, null, takesUnknown: false, IsSet(request, "dryRun"), cancellationToken));

    /// <summary>Lists audit records, newest first, and verifies their hashes.</summary>
    [Function("GetAudit")]
    [RequiresRole(Role.Operator)]
    [Query("top", "Maximum number of records.", 1, 1_000, 100)]
    [Query("before", "Only records before this record number.", 1, long.MaxValue)]
    [Answers(200, typeof(AuditPage))]
    public async Task<IActionResult> AuditAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/audit")] HttpRequest request,
        CancellationToken cancellationToken) =>
            Responses.Ok(await audit.ReadAsync(Responses.Top(request.Query, 100, 1_000), Responses.Number(request.Query, "before", least: 1), cancellationToken));

    private static bool IsSet(HttpRequest request, string flag) => Responses.Number(request.Query, flag, 0, 1) == 1;
}
