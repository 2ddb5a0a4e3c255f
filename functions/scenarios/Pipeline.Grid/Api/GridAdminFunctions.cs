using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Grid.Auditing;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Volunteers;
using Pipeline.Grid.Wire;

namespace Pipeline.Grid;

/// <summary>Administration of volunteers and their hosts.</summary>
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

    /// <summary>Bans a host: it gets no more work, its pending results are discarded, and its rows are audited.</summary>
    [Function("BanGridHost")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    public Task<IActionResult> BanAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/grid/hosts/{id}/ban")] HttpRequest request,
        string id,
        CancellationToken cancellationToken) => SetHostAsync(request, id, banned: true, cancellationToken);

    /// <summary>Lifts the ban on a host, and restores its daily quota.</summary>
    [Function("ReadmitGridHost")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    public Task<IActionResult> ReadmitAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/grid/hosts/{id}/readmit")] HttpRequest request,
        string id,
        CancellationToken cancellationToken) => SetHostAsync(request, id, banned: false, cancellationToken);

    /// <summary>Bans a volunteer's account with all its hosts, also those to come.</summary>
    [Function("BanGridVolunteer")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    public Task<IActionResult> BanVolunteerAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/grid/volunteers/{id}/ban")] HttpRequest request,
        string id,
        CancellationToken cancellationToken) => SetVolunteerAsync(request, id, banned: true, cancellationToken);

    /// <summary>Lifts the ban on a volunteer's account and on all its hosts.</summary>
    [Function("ReadmitGridVolunteer")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    public Task<IActionResult> ReadmitVolunteerAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/grid/volunteers/{id}/readmit")] HttpRequest request,
        string id,
        CancellationToken cancellationToken) => SetVolunteerAsync(request, id, banned: false, cancellationToken);

    private static async Task<IActionResult> ReviewAsync(HttpRequest request, CancellationToken ct)
    {
        if (request.HttpContext.RequestServices.GetService<EndedJobs>() is { } ended)
            await ended.ReviewAsync(ct);
        return new NoContentResult();
    }

    private async Task<IActionResult> SetHostAsync(HttpRequest request, string id, bool banned, CancellationToken ct) =>
        GridNames.IsId(id) && await scheduler.BanHostAsync(id, banned, ct)
            ? await ReviewAsync(request, ct)
            : throw new NotFoundException("host", id, "/api/grid/hosts");

    private async Task<IActionResult> SetVolunteerAsync(HttpRequest request, string id, bool banned, CancellationToken ct)
    {
        var registry = request.HttpContext.RequestServices.GetRequiredService<VolunteerRegistry>();
        if (!GridNames.IsId(id) || await registry.FindVolunteerAsync(id, ct) is null)
            throw new NotFoundException("volunteer", id, "/api/grid/hosts");
        await scheduler.BanVolunteerAsync(id, banned, ct);
        return await ReviewAsync(request, ct);
    }
}
