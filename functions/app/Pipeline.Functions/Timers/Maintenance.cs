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
/// A run over tables also stores its position there. When the time of a tick is over, it pauses, and the next tick continues it.
/// </remarks>
internal sealed partial class Maintenance(
    IServiceProvider services, IObjectStore store, IConfiguration configuration, TimeProvider time, ILogger<Maintenance> logger)
{
    private const string Container = MonitoringServices.Container;

    private static readonly TimeSpan s_interval = TimeSpan.FromDays(1);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromHours(1);

    // No duty and no part of one starts after this time, so that the work ends with its timer's invocation.
    private static readonly TimeSpan s_timePerTick = TimeSpan.FromSeconds(40);

    // This instance makes no request before these times. Others only postpone a duty, unless they pause it.
    private readonly ConcurrentDictionary<string, DateTimeOffset> _dueTimes = new();

    public IReadOnlyList<MaintenanceDuty> Duties { get; init; } = MaintenanceDuty.All;

    public async Task RunAsync(DurableTaskClient client, CancellationToken ct)
    {
        var isStoreNew = new Lazy<Task<bool>>(() => IsStoreNewAsync(ct));
        var start = time.GetTimestamp();
        foreach (var duty in Duties.Where(duty => !FunctionSettings.IsDisabled(configuration, duty.Function)))
        {
            if (!HasTime()) return;
            if (!IsDue(_dueTimes.GetValueOrDefault(duty.Name)) || await TryClaimAsync(duty, isStoreNew, ct) is not { } claim) continue;
            try
            {
                await ContinueAsync(duty, claim, client, HasTime, ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogFailed(e, duty.Name);
            }
        }

        bool HasTime() => time.GetElapsedTime(start) < s_timePerTick;
    }

    private async Task ContinueAsync(
        MaintenanceDuty duty, DutyState claim, DurableTaskClient client, Func<bool> hasTime, CancellationToken ct)
    {
        var run = claim.Run ?? new DutyRun(time.GetUtcNow(), null, false);
        var cursor = new NameCursor(run.After, SaveAsync);
        try
        {
            await duty.RunAsync(services, client, ct, cursor);
        }
        catch (Exception e) when (cursor.IsPaused || cursor.IsAtEnd)
        {
            LogFailed(e, duty.Name);
        }

        if (cursor.IsPaused) return;
        var next = run.HasErrors || cursor.HasErrors
            ? new DutyState(time.GetUtcNow() + s_retryDelay, claim.SucceededAt)
            : new DutyState(run.StartedAt + s_interval, run.StartedAt);
        await WriteAsync(duty, next, WriteCondition.None, ct);

        async Task<bool> SaveAsync(NameCursor at)
        {
            var goesOn = hasTime();
            var dueAt = time.GetUtcNow() + (goesOn ? s_retryDelay : TimeSpan.Zero);
            var saved = run with { After = at.After, HasErrors = run.HasErrors || at.HasErrors };
            await WriteAsync(duty, new DutyState(dueAt, claim.SucceededAt, saved), WriteCondition.None, ct);
            return goesOn;
        }
    }

    private static string PathOf(MaintenanceDuty duty) => $"maintenance/{duty.Name}.json";

    // A time far ahead was written by a wrong clock.
    private bool IsDue(DateTimeOffset dueAt) => dueAt <= time.GetUtcNow() || dueAt > time.GetUtcNow() + (2 * s_interval);

    // Returns null if the duty is not to run here and now.
    private async Task<DutyState?> TryClaimAsync(MaintenanceDuty duty, Lazy<Task<bool>> isStoreNew, CancellationToken ct)
    {
        var (state, condition) = await ReadAsync(duty, ct);
        if (state is not null && !IsDue(state.DueAt))
        {
            if (state.Run is null) _dueTimes[duty.Name] = state.DueAt;
            return null;
        }

        var runsNow = state is not null || !await isStoreNew.Value;
        var claim = new DutyState(time.GetUtcNow() + (runsNow ? s_retryDelay : s_interval), state?.SucceededAt, state?.Run);
        try
        {
            await WriteAsync(duty, claim, condition, ct);
            return runsNow ? claim : null;
        }
        catch (ConditionFailedException)
        {
            return null;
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
    /// <param name="Run">The unfinished run; null if the next starts at the first table.</param>
    private sealed record DutyState(DateTimeOffset DueAt, DateTimeOffset? SucceededAt = null, DutyRun? Run = null);

    /// <param name="StartedAt">When the run began.</param>
    /// <param name="After">The last table that it has finished.</param>
    /// <param name="HasErrors">Whether it has failed for a table, and so must be repeated after its end.</param>
    private sealed record DutyRun(DateTimeOffset StartedAt, string? After, bool HasErrors);
}
