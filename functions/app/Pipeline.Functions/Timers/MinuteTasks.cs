using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Monitoring;
using Pipeline.Uploads;

namespace Pipeline.Timers;

/// <summary>
/// Runs the functions that are due every minute side by side, each unless it is disabled. One that fails or takes longer than a minute
/// does not hold up the others. Only on Azure, which may stop an instance without an invocation, the timer waits longer for maintenance
/// and for streams.
/// </summary>
internal sealed partial class MinuteTasks(
    IServiceProvider services, IConfiguration configuration, TimeProvider time, ILogger<MinuteTasks> logger)
{
    // An app that disables this function runs no streams.
    private const string StreamTimer = "StreamTick";

    // A timer that is still running misses its next firing.
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(55);

    // Maintenance pauses by itself, so only a single slow step comes near this.
    private static readonly TimeSpan s_maxMaintenanceWait = TimeSpan.FromMinutes(10);

    private readonly Dictionary<string, Task> _running = [];

    public async Task RunAsync(TimerInfo timer, DurableTaskClient client, CancellationToken ct)
    {
        var waitsForMaintenance = FlexPlan.IsInUse(configuration) && !IsRunning(nameof(Maintenance));
        var maintenance = Start(nameof(Maintenance), () => services.GetRequiredService<Maintenance>().RunAsync(client, ct), ct);
        var waitsForStreams = !IsRunning(StreamTimer);
        var streams = Start(StreamTimer, () => services.GetRequiredService<Streams.StreamRuntime>().Timer.WakeAsync(ct), ct);
        var all = Task.WhenAll(
            Start<ScheduleFunctions>("StartScheduledJobs", schedules => schedules.StartAsync(timer, client, ct), ct),
            Start<ViewSubscriptions>("RefreshSubscribedViews", views => views.RunAsync(timer, client, ct), ct),
            Start<ArrivalSweep>(ArrivalSweep.Name, sweep => sweep.RunAsync(client, ct), ct),
            Start<HealthWatch>(nameof(HealthWatch), health => health.RunAsync(client, ct), ct),
            Start(AuditLog.SealTask, () => services.GetRequiredService<AuditLog>().SealAsync(ct), ct),
            maintenance,
            streams,
            Start<MetricsFunctions>("SampleMetrics", metrics => metrics.SampleAsync(timer, client, ct), ct));
        await Task.WhenAll(
            all.WaitAsync(s_maxWait, time, CancellationToken.None),
            waitsForStreams ? streams.WaitAsync(s_maxMaintenanceWait, time, CancellationToken.None) : Task.CompletedTask,
            waitsForMaintenance ? maintenance.WaitAsync(s_maxMaintenanceWait, time, CancellationToken.None) : Task.CompletedTask)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private bool IsRunning(string function)
    {
        lock (_running) return _running.GetValueOrDefault(function) is { IsCompleted: false };
    }

    private Task Start<TFunctions>(string function, Func<TFunctions, Task> run, CancellationToken ct) =>
        Start(function, () => run(ActivatorUtilities.CreateInstance<TFunctions>(services)), ct);

    private Task Start(string function, Func<Task> run, CancellationToken ct)
    {
        if (FunctionSettings.IsDisabled(configuration, function)) return Task.CompletedTask;
        lock (_running)
        {
            if (_running.GetValueOrDefault(function) is { IsCompleted: false } earlier) return earlier;
            return _running[function] = Task.Run(RunLoggedAsync, CancellationToken.None);
        }

        async Task RunLoggedAsync()
        {
            try
            {
                await run();
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogFailed(e, function);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Function} failed, and runs again in a minute")]
    private partial void LogFailed(Exception error, string function);
}
