using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>
/// Reports members and roles while no member runs the timers. Every member looks at the cursor's age once a minute; the first to find it
/// overdue writes it, which keeps the others quiet.
/// </summary>
internal sealed partial class StandbyNotifier(
    NotificationSettings settings, IServiceProvider services, TimeProvider time, ILogger<StandbyNotifier> logger) : BackgroundService
{
    /// <summary>How long the timer may be silent.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(2);

    /// <summary>Looks once.</summary>
    public async Task CheckAsync(IClusterDirectory cluster, CancellationToken cancellationToken)
    {
        var store = services.GetRequiredService<IObjectStore>();
        var cursor = await store.FindAsync(MonitoringServices.Container, Notifier.CursorPath, cancellationToken);
        if (settings.Target is not { } target || time.GetUtcNow() - cursor?.LastModified < MaxSilence)
            return;
        var sample = new AppSample(null, null, await cluster.GetAsync(cancellationToken));
        await services.GetRequiredService<Notifier>().NotifyAsync(null, sample, target, cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (settings.Target is null || services.GetService<IClusterDirectory>() is not { } cluster)
            return;
        using var timer = new PeriodicTimer(TimeSpan.FromMinutes(1), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await CheckAsync(cluster, stoppingToken);
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                LogFailed(e.Message);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Could not check whether notifications are sent. {Reason}")]
    private partial void LogFailed(string reason);
}
