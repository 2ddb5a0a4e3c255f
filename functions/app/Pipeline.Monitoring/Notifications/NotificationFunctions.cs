using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Monitoring;

/// <summary>Sends notifications on request. The timer <c>SampleMetrics</c> does so once a minute.</summary>
internal sealed class NotificationFunctions(IServiceProvider services)
{
    /// <summary>Reports failures to the webhook, if there is one.</summary>
    public Task SendAsync(TimerInfo timer, DurableTaskClient client, CancellationToken cancellationToken) =>
        services.GetRequiredService<NotificationSettings>() switch
        {
            { Target: not null } => services.GetRequiredService<Sampler>().RunAsync(client, cancellationToken),
            { Error: { } error } => throw new InvalidOperationException(error),
            _ => Task.CompletedTask,
        };
}
