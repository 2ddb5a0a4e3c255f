using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Uploads;

namespace Pipeline.EndToEnd.Uploads.Arrivals;

/// <summary>Stands in for Event Grid and the timers.</summary>
public sealed class ArrivalRoutes(IServiceProvider services)
{
    [Function("Notify")]
    [RequiresRole(Role.Operator)]
    public async Task NotifyAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "notify")] HttpRequest request, [DurableClient] DurableTaskClient client)
    {
        using var reader = new StreamReader(request.Body);
        var notification = await reader.ReadToEndAsync();
        await AsAppAsync(() => ActivatorUtilities.CreateInstance<BlobUploads>(services).RunAsync([notification], client, default));
    }

    [Function("Sweep")]
    [RequiresRole(Role.Operator)]
    public Task SweepAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "sweep")] HttpRequest request,
        [DurableClient] DurableTaskClient client) =>
        AsAppAsync(() => ActivatorUtilities.CreateInstance<ArrivalSweep>(services).RunAsync(client, default));

    /// <summary>Counts the orchestrations that run. Watches are ended, as if their hub were lost, so only a sweep makes progress.</summary>
    [Function("Running")]
    [RequiresRole(Role.Operator)]
    public static async Task<IActionResult> RunningAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "running")] HttpRequest request, [DurableClient] DurableTaskClient client)
    {
        var query = new OrchestrationQuery(Statuses: [OrchestrationRuntimeStatus.Pending, OrchestrationRuntimeStatus.Running]);
        var running = await client.GetAllInstancesAsync(query).ToListAsync();
        foreach (var watch in running.Where(one => one.Name == nameof(UploadWatch)))
            await client.TerminateInstanceAsync(watch.InstanceId).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // A compaction waits for minutes before it deletes files.
        return Responses.Ok(running.Count(one => one.Name != CompactionOrchestrator.Name));
    }

    // A trigger has no caller.
    private static Task AsAppAsync(Func<Task> run)
    {
        using (ExecutionContext.SuppressFlow()) return Task.Run(run);
    }
}
