using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>
/// Checks that the store, the task hub and its queues answer. Anybody may ask, so results are shared: load does not reach the store.
/// </summary>
/// <remarks>So that it does not flap, a check fails only if two attempts do, and a failure lasts for <see cref="Recovery"/>.</remarks>
internal sealed partial class HealthProbe(IObjectStore store, TimeProvider time, ILogger<HealthProbe> logger, IQueueProbe? queues = null)
{
    /// <summary>How long a result is reused.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(2);

    /// <summary>How long the store and the task hub may take.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>How long after a failed check the app is healthy again.</summary>
    public static readonly TimeSpan Recovery = TimeSpan.FromSeconds(10);

    // No job can have this id.
    private const string Probe = "health.probe";

    private readonly SharedResult<bool> _result = new(time, MaxAge);
    private long? _failedAt;

    /// <summary>What was wrong at the last failed check. It has no path or message, so anybody may see it.</summary>
    public string LastFailure { get; private set; } = "";

    public Task<bool> IsHealthyAsync(DurableTaskClient client) => _result.GetAsync(async () =>
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        var token = timeout.Token;
        string?[] results = await Task.WhenAll(
            // On Azure, data and working state are in two accounts. Only a write notices a full or read-only disk.
            CheckAsync("store", () => store.FindAsync(JobFiles.Container, Probe, token), token),
            CheckAsync("store", () => store.WriteAsync(
                MonitoringServices.Container, Probe, new MemoryStream([1]), WriteCondition.None, token), token),
            CheckAsync("temporary folder", () => WriteTemporaryFileAsync(token), token),
            CheckAsync("task hub", () => client.GetInstanceAsync(Probe, token), token),
            CheckAsync("task hub's queue", () => queues?.CheckQueuesAsync(token) ?? Task.CompletedTask, token));
        if (results.OfType<string>().Distinct().ToList() is { Count: > 0 } failures)
        {
            _failedAt = time.GetTimestamp();
            LastFailure = string.Join(' ', failures);
        }
        return _failedAt is not { } failed || time.GetElapsedTime(failed) >= Recovery;
    });

    // The second attempt starts when the first has failed, or has used half the time. Returns what is wrong, or null.
    private async Task<string?> CheckAsync(string part, Func<Task> check, CancellationToken timeout)
    {
        var first = AttemptAsync(check, timeout);
        await ((Task)first.WaitAsync(Timeout / 2, time, timeout)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (first.IsCompleted && await first is null)
            return null;
        Exception? error = null;
        await foreach (var attempt in Task.WhenEach(first, AttemptAsync(check, timeout)))
        {
            if ((error = await attempt) is null)
                return null;
        }

        LogUnavailable(part, error is OperationCanceledException ? "It did not answer in time." : error!.Message);
        return StorageFullException.IsCauseOf(error) ? $"The {part} is full." : $"The {part} is unavailable.";
    }

    private static async Task WriteTemporaryFileAsync(CancellationToken timeout)
    {
        using var folder = TaskFolder.Create();
        await File.WriteAllTextAsync(folder.File(Probe), Probe, timeout);
    }

    // Returns why it failed; null if it did not.
    private static async Task<Exception?> AttemptAsync(Func<Task> check, CancellationToken timeout)
    {
        try
        {
            await check().WaitAsync(timeout);
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Health check: the {Part} is unavailable. {Reason}")]
    private partial void LogUnavailable(string part, string? reason);
}
