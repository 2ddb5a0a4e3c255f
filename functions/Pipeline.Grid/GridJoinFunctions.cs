using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Configuration;
using Pipeline.Grid.Joining;
using Pipeline.Grid.Signing;

namespace Pipeline.Grid;

/// <summary>The public page for new volunteers.</summary>
public sealed class GridJoinFunctions(GridGate gate, ProjectKeyStore keys, IConfiguration configuration)
{
    /// <summary>Shows the project, its key, and the command that joins it.</summary>
    [Function("JoinGrid")]
    [OpenToAll]
    [Answers(200, "text/html")]
    [MayFail(ProblemTypes.TooManyRequests)]
    public Task<IActionResult> JoinAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "join")] HttpRequest request,
        CancellationToken cancellationToken) => gate.AnybodyAsync(request, async () =>
    {
        var key = await keys.GetAsync(cancellationToken);
        SecurityHeaders.SetForPage(request.HttpContext.Response, "no-store");
        var page = new JoinPage(configuration, Visitor.Of(request), key.Public.Fingerprint);
        return new ContentResult { ContentType = "text/html; charset=utf-8", Content = page.Render() };
    });
}
