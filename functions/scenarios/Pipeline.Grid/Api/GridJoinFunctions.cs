using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Grid.Joining;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Signing;
using Pipeline.Grid.Volunteers;

namespace Pipeline.Grid;

/// <summary>The public page for new volunteers.</summary>
public sealed class GridJoinFunctions(GridGate gate, ProjectKeyStore keys, IConfiguration configuration)
{
    /// <summary>Shows the project, its operator, its leaderboard and its key, and how to join it.</summary>
    [Function("JoinGrid")]
    [OpenToAll]
    [Answers(200, "text/html")]
    [MayFail(ProblemTypes.TooManyRequests)]
    public Task<IActionResult> JoinAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "join")] HttpRequest request,
        CancellationToken cancellationToken) => gate.AnybodyAsync(request, async () =>
    {
        var key = await keys.GetAsync(cancellationToken);
        var achievements = await ReadAchievementsAsync(request.HttpContext.RequestServices, cancellationToken);
        SecurityHeaders.SetForPage(request.HttpContext.Response, "no-store");
        var page = new JoinPage(configuration, Visitor.Of(request), key.Public.Fingerprint, achievements);
        return new ContentResult { ContentType = "text/html; charset=utf-8", Content = page.Render() };
    });

    private static async Task<Achievements> ReadAchievementsAsync(IServiceProvider services, CancellationToken ct)
    {
        var scheduler = services.GetRequiredService<IGridScheduler>();
        var leaders = await scheduler.LeaderboardAsync(Achievements.MaxLeaders, ct);
        return new Achievements(
            await scheduler.StatisticsAsync(null, ct), await services.GetRequiredService<VolunteerRegistry>().NameAsync(leaders, ct));
    }
}
