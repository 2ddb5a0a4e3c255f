using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Monitoring;
using Pipeline.Storage;

namespace Pipeline.Timers;

/// <summary>Runs the duties that are overdue, whatever the time of day.</summary>
/// <remarks>
/// Each duty has a document with the time at which it is due. An instance claims a run by moving that an hour ahead with a conditional
/// write, and after a success moves it to the next day. So a run that fails or is killed is repeated after an hour.
/// </remarks>
internal sealed partial class Maintenance(
    IServiceProvider services, IObjectStore store, IConfiguration configuration, TimeProvider time, ILogger<Maintenance> logger)
{
    private const string Container = MonitoringServices.Container;

    private static readonly TimeSpan s_interval = TimeSpan.FromDays(1);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromHours(1);

    // Others only postpone a duty, so this instance makes no request before these times.
    private readonly ConcurrentDictionary<string, DateTimeOffset> _dueTimes = new();

    public IReadOnlyList<MaintenanceDuty> Duties { get; init; } = MaintenanceDuty.All;

    public async Task RunAsync(DurableTaskClient client, CancellationToken ct)
    {
        var isStoreNew = new Lazy<Task<bool>>(() => IsStoreNewAsync(ct));
        foreach (var duty in Duties.Where(duty => !FunctionSettings.IsDisabled(configuration, duty.Function)))
        {
            if (!IsDue(_dueTimes.GetValueOrDefault(duty.Name)) || !await TryClaimAsync(duty, isStoreNew, ct)) continue;
            try
            {
                var start = time.GetUtcNow();
                await duty.RunAsync(services, client, ct);
                await WriteAsync(duty, new DutyState(start + s_interval, start), WriteCondition.None, ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogFailed(e, duty.Name);
            }
        }
    }

    private static string PathOf(MaintenanceDuty duty) => $"maintenance/{duty.Name}.json";

    // A time far ahead was written by a wrong clock.
    private bool IsDue(DateTimeOffset dueAt) => dueAt <= time.GetUtcNow() || dueAt > time.GetUtcNow() + (2 * s_interval);

    private async Task<bool> TryClaimAsync(MaintenanceDuty duty, Lazy<Task<bool>> isStoreNew, CancellationToken ct)
    {
        var (state, condition) = await ReadAsync(duty, ct);
        if (state is not null && !IsDue(state.DueAt))
        {
            _dueTimes[duty.Name] = state.DueAt;
            return false;
        }

        var runsNow = state is not null || !await isStoreNew.Value;
        var dueAt = time.GetUtcNow() + (runsNow ? s_retryDelay : s_interval);
        try
        {
            await WriteAsync(duty, new DutyState(dueAt, state?.SucceededAt), condition, ct);
            return runsNow;
        }
        catch (ConditionFailedException)
        {
            return false;
        }
    }

    // Earlier versions and single commands record no runs. A store that they have used for a day is overdue.
    private async Task<bool> IsStoreNewAsync(CancellationToken ct)
    {
        var yesterday = time.GetUtcNow() - s_interval;
        return await store.ListAsync(JobFiles.Container, "", ct).AllAsync(file => file.LastModified > yesterday, ct);
    }

    private async Task<(DutyState? State, WriteCondition Unchanged)> ReadAsync(MaintenanceDuty duty, CancellationToken ct)
    {
        try
        {
            return await store.FindJsonAsync<DutyState>(Container, PathOf(duty), StoredJson.Options, ct) is var (state, etag)
                ? (state, WriteCondition.IfMatch(etag))
                : (null, WriteCondition.IfAbsent);
        }
        catch (DamagedObjectException)
        {
            return (new DutyState(DateTimeOffset.MinValue), WriteCondition.None);
        }
    }

    private async Task WriteAsync(MaintenanceDuty duty, DutyState state, WriteCondition condition, CancellationToken ct)
    {
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(state, StoredJson.Options));
        await store.WriteAsync(Container, PathOf(duty), json, condition, ct);
        _dueTimes[duty.Name] = state.DueAt;
    }

    [LoggerMessage(1, LogLevel.Error, "The maintenance duty {Duty} failed, and runs again within an hour")]
    private partial void LogFailed(Exception error, string duty);

    /// <param name="DueAt">When the duty runs next.</param>
    /// <param name="SucceededAt">When its last successful run began; null before the first.</param>
    private sealed record DutyState(DateTimeOffset DueAt, DateTimeOffset? SucceededAt = null);
}
