using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Timers;

/// <summary>One timer for all that is due every minute: Azure bills each timer's firing as a second of an instance of its own.</summary>
public sealed class MinuteFunctions(IServiceProvider services)
{
    /// <summary>
    /// Starts scheduled jobs, refreshes subscribed views, finds missed blobs, seals the audit log, samples metrics, runs overdue
    /// maintenance and, on Azure, wakes the streams that are due.
    /// </summary>
    [Function("MinuteTick")]
    public Task RunAsync(
        [TimerTrigger("0 * * * * *", UseMonitor = false)] TimerInfo timer, [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => services.GetRequiredService<MinuteTasks>().RunAsync(timer, client, cancellationToken);
}
