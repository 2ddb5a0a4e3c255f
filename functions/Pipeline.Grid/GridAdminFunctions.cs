using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Wire;

namespace Pipeline.Grid;

/// <summary>Administration of volunteers' hosts.</summary>
public sealed class GridAdminFunctions(IGridScheduler scheduler)
{
    /// <summary>Lists hosts by credit, highest first.</summary>
    [Function("ListGridHosts")]
    [RequiresRole(Role.Operator)]
    [Query("top", "Maximum number of hosts.", 1, 1_000, 100)]
    [Answers(200, typeof(HostList))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/grid/hosts")] HttpRequest request,
        CancellationToken cancellationToken) =>
            Responses.Ok(new HostList(await scheduler.HostsAsync(Responses.Top(request.Query, 100, 1_000), cancellationToken)));

    /// <summary>Bans a host: it gets no more work, and its tasks are reassigned.</summary>
    [Function("BanGridHost")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    public Task<IActionResult> BanAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/grid/hosts/{id}/ban")] HttpRequest request,
        string id,
        CancellationToken cancellationToken) => SetAsync(id, banned: true, cancellationToken);

    /// <summary>Lifts the ban on a host.</summary>
    [Function("ReadmitGridHost")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    public Task<IActionResult> ReadmitAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/grid/hosts/{id}/readmit")] HttpRequest request,
        string id,
        CancellationToken cancellationToken) => SetAsync(id, banned: false, cancellationToken);

    private async Task<IActionResult> SetAsync(string id, bool banned, CancellationToken cancellationToken) =>
        GridNames.IsId(id) && await scheduler.BanHostAsync(id, banned, cancellationToken)
            ? new NoContentResult()
            : throw new NotFoundException("host", id, "/api/grid/hosts");
}
