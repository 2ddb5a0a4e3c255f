using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Streams;

/// <summary>The changes of live views over HTTP.</summary>
public sealed class ChangelogFunctions(IServiceProvider services)
{
    private const int MaxRows = 100_000;
    private const int DefaultRows = 10_000;
    private const int MaxWaitSeconds = 10;

    /// <summary>Returns the rows of a live view and then, given the response's <c>cursor</c>, its changes. May wait for a change.</summary>
    [Function("GetViewChanges")]
    [RequiresRole(Role.Analyst)]
    [Audited(AuditedAttribute.Read)]
    [Query("cursor", "From the previous page.")]
    [Query("match", "COLUMN=VALUE: only rows with that value. Repeat it for further values and columns.")]
    [Query("top", "Maximum number of rows.", 1, MaxRows, DefaultRows)]
    [Query("wait", "Maximum number of seconds to wait for a change. On Azure, only a repeated request waits.",
        0, MaxWaitSeconds, MaxWaitSeconds)]
    [Answers(200, typeof(ViewChanges))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> ReadAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/changes")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var cursor = request.Query["cursor"].ToString() is { Length: > 0 } text ? ChangeCursor.Parse(text) : null;
        var wait = TimeSpan.FromSeconds(Math.Min(Responses.Number(request.Query, "wait", 0) ?? MaxWaitSeconds, MaxWaitSeconds));
        var top = Responses.Top(request.Query, DefaultRows, MaxRows);
        var page = new PageRequest(cursor, ChangeFilter.Parse(request.Query["match"]), top, wait);
        return Responses.Ok(await services.GetRequiredService<ViewSubscriptions>().ReadAsync(name, page, cancellationToken));
    }
}
