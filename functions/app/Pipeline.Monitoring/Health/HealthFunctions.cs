using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Monitoring;

/// <summary>The health check for load balancers and uptime monitors.</summary>
public sealed class HealthFunctions(IServiceProvider services)
{
    /// <summary>Returns 200, or 503 while the store, the task hub or the temporary folder is full or unavailable.</summary>
    [Function("GetHealth")]
    [OpenToAll]
    [Answers(200, typeof(HealthView))]
    [MayFail(ProblemTypes.StorageUnavailable)]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", "head", Route = "api/health")] HttpRequest request,
        [DurableClient] DurableTaskClient client)
    {
        var probe = services.GetRequiredService<HealthProbe>();
        return await probe.IsHealthyAsync(client)
            ? Responses.Ok(new HealthView("Healthy"))
            : Responses.Problem(ProblemTypes.StorageUnavailable, StatusCodes.Status503ServiceUnavailable,
                $"Unhealthy. {probe.LastFailure} See the app's log.");
    }
}

/// <summary>The answer of a healthy app.</summary>
/// <param name="Status">Always "Healthy".</param>
internal sealed record HealthView(string Status);
