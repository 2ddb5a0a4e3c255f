using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Monitoring;

/// <summary>The timer of notifications.</summary>
public sealed class NotificationFunctions(IServiceProvider services)
{
    /// <summary>Reports failures to the webhook, if there is one.</summary>
    [Function("SendNotifications")]
    public Task SendAsync(
        [TimerTrigger("10 * * * * *", UseMonitor = false)] TimerInfo timer,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => services.GetRequiredService<NotificationSettings>() switch
        {
            { Target: { } target } => services.GetRequiredService<Notifier>().NotifyAsync(client, target, cancellationToken),
            { Error: { } error } => throw new InvalidOperationException(error),
            _ => Task.CompletedTask,
        };
}
