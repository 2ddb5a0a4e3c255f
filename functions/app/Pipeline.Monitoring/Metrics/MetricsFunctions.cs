using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>Metrics for Prometheus, for OTLP and for the dashboard.</summary>
public sealed class MetricsFunctions(StreamService streams, IServiceProvider services)
{
    /// <summary>Returns the app's metrics in Prometheus' text format.</summary>
    [Function("GetMetrics")]
    [RequiresRole(Role.Reader)]
    [AnswersInOutage]
    [Answers(200, "text/plain")]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/metrics")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        await services.GetRequiredService<AppMetrics>().RefreshAsync(client, cancellationToken);
        return services.GetRequiredService<PrometheusEndpoint>();
    }

    /// <summary>Returns a stream's throughput and lag of the last 24 hours, one sample a minute.</summary>
    [Function("GetStreamHistory")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(StreamHistory))]
    public async Task<IActionResult> GetHistoryAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/streams/{name}/history")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => await streams.FindAsync(name, cancellationToken) is null
            ? throw new NotFoundException("stream", name, "/api/streams")
            : Responses.Ok(await services.GetRequiredService<StreamHistoryStore>().ReadAsync(name, cancellationToken));

    /// <summary>Samples jobs, streams and members, for histories, exported metrics and notifications.</summary>
    /// <remarks><c>MinuteTick</c> calls this every minute. Its own timer fires once a day.</remarks>
    [Function("SampleMetrics")]
    public Task SampleAsync(
        [TimerTrigger("30 15 3 * * *", UseMonitor = false)] TimerInfo timer,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => services.GetRequiredService<Sampler>().RunAsync(client, cancellationToken);
}
