using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>Checks that the store and the task hub answer. Anybody may ask, so results are shared: load does not reach the store.</summary>
internal sealed partial class HealthProbe(IObjectStore store, TimeProvider time, ILogger<HealthProbe> logger)
{
    /// <summary>How long a result is reused.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(2);

    /// <summary>How long the store and the task hub may take.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // No job can have this id.
    private const string Probe = "health.probe";

    private readonly SharedResult<bool> _result = new(time, MaxAge);

    public Task<bool> IsHealthyAsync(DurableTaskClient client) => _result.GetAsync(async () =>
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        var token = timeout.Token;
        bool[] results = await Task.WhenAll(
            // On Azure, data and working state are in two accounts. Only a write notices a full or read-only disk.
            CheckAsync("store", () => store.FindAsync(JobFiles.Container, Probe, token), token),
            CheckAsync("store", () => store.WriteAsync(
                MonitoringServices.Container, Probe, new MemoryStream([1]), WriteCondition.None, token), token),
            CheckAsync("task hub", () => client.GetInstanceAsync(Probe, token), token));
        return !results.Contains(false);
    });

    private async Task<bool> CheckAsync(string part, Func<Task> check, CancellationToken timeout)
    {
        try
        {
            await check().WaitAsync(timeout);
            return true;
        }
        catch (Exception e)
        {
            LogUnavailable(part, e is OperationCanceledException ? "It did not answer in time." : e.Message);
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Health check: the {Part} is unavailable. {Reason}")]
    private partial void LogUnavailable(string part, string reason);
}
