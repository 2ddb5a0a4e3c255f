using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Streams;

/// <summary>The HTTP API of alerts.</summary>
public sealed class AlertFunctions(AlertStore alerts, Quarantine quarantine)
{
    private const int MostAlerts = 10_000;

    /// <summary>Returns the latest alerts of a stream.</summary>
    [Function("GetStreamAlerts")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Read)]
    [Query("top", "Maximum number of alerts.", 1, MostAlerts, 100)]
    [Answers(200, typeof(StreamAlerts))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/streams/{name}/alerts")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var top = Responses.Top(request.Query, 100, MostAlerts);
        return Responses.Ok(new StreamAlerts(name, await alerts.LatestAsync(name, top, cancellationToken)));
    }

    /// <summary>Removes alerts that are older than 30 days, and events from quarantine whose time is over, once a day.</summary>
    /// <remarks>Both are also maintenance duties, which are repeated if they fail.</remarks>
    [Function("SweepStreamAlerts")]
    public async Task SweepAsync([TimerTrigger("0 30 3 * * *")] TimerInfo timer, CancellationToken cancellationToken)
    {
        await alerts.SweepAsync(cancellationToken);
        await quarantine.SweepAsync(cancellationToken);
    }
}
