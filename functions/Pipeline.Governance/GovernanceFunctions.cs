using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Governance;

/// <summary>The HTTP API of policies and of the audit log.</summary>
public sealed class GovernanceFunctions(DatasetPolicies policies, AuditLog audit)
{
    /// <summary>Shows where a dataset may be processed.</summary>
    [Function("GetDatasetPolicy")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(PolicyView))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public Task<IActionResult> GetPolicyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/policy")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => Responses.GuardAsync(async () =>
    {
        var policy = await policies.FindAsync(name, cancellationToken) ?? throw new NotFoundException($"The dataset '{name}' has no policy: it may be processed anywhere.");
        return Responses.Ok(new PolicyView(policy.Regions));
    });

    /// <summary>Says where a dataset may be processed: <c>{"regions": ["westeurope"]}</c>. What was made of it before follows.</summary>
    [Function("PutDatasetPolicy")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(PolicyView))]
    [Query("dryRun", "1: says what would change, and changes nothing.", 0, 1, 0)]
    [Query("unknownRegions", "1: takes regions as they are written, though they look misspelt.", 0, 1, 0)]
    [Answers(200, typeof(PolicyChangeView))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.StorageFull)]
    public Task<IActionResult> PutPolicyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/datasets/{name}/policy")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => Responses.GuardAsync(async () =>
    {
        var policy = ResidencyPolicy.Parse(await Responses.ReadBodyAsync(request, ResidencyPolicy.MaxBytes, cancellationToken));
        return Responses.Ok(await policies.SetAsync(name, policy, IsSet(request, "unknownRegions"), IsSet(request, "dryRun"), cancellationToken));
    });

    /// <summary>Takes a dataset's policy away. What had inherited it loses it too.</summary>
    [Function("DeleteDatasetPolicy")]
    [RequiresRole(Role.Operator)]
    [Query("dryRun", "1: says what would change, and changes nothing.", 0, 1, 0)]
    [Answers(200, typeof(PolicyChangeView))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public Task<IActionResult> DeletePolicyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/datasets/{name}/policy")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => Responses.GuardAsync(async () =>
            Responses.Ok(await policies.SetAsync(name, null, takesUnknown: false, IsSet(request, "dryRun"), cancellationToken)));

    /// <summary>Shows decisions, newest first, and whether the log hangs together.</summary>
    [Function("GetAudit")]
    [RequiresRole(Role.Operator)]
    [Query("top", "Maximum number of decisions.", 1, 1_000, 100)]
    [Query("before", "Only decisions before this one.", 1, long.MaxValue)]
    [Answers(200, typeof(AuditPage))]
    public Task<IActionResult> AuditAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/audit")] HttpRequest request,
        CancellationToken cancellationToken) => Responses.GuardAsync(async () =>
            Responses.Ok(await audit.ReadAsync(Responses.Top(request.Query, 100, 1_000), Responses.Number(request.Query, "before", least: 1), cancellationToken)));

    private static bool IsSet(HttpRequest request, string flag) => Responses.Number(request.Query, flag, 0, 1) == 1;
}
