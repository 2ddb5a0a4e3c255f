using System.Text.Json;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>
/// Calls a webhook, at least once, for each failed job, each schedule that could not start its job, and each stream alarm.
/// </summary>
/// <remarks>It polls, so a failure is reported even if the instance that saw it has died. A stored cursor says what was sent.</remarks>
internal sealed partial class Notifier(
    JobQueries jobs, ScheduleService schedules, StreamStates streams, WebhookClient webhooks, IObjectStore store, TimeProvider time,
    ILogger<Notifier> logger)
{
    private const string CursorPath = "notifications.json";

    // Covers clock skew, and failures that the task hub lists late.
    private static readonly TimeSpan s_overlap = TimeSpan.FromMinutes(10);

    /// <summary>Sends what is new, oldest first. If the receiver is down, the rest waits for the next call.</summary>
    public async Task NotifyAsync(DurableTaskClient client, WebhookTarget target, CancellationToken cancellationToken)
    {
        var horizon = time.GetUtcNow() - s_overlap;
        var cursor = await store.ReadOrDefaultAsync<Cursor>(CursorPath, cancellationToken) ?? new Cursor(horizon, []);
        var states = await streams.ReadAsync(cancellationToken);
        var current = await FindAsync(client, cursor.After, states, cancellationToken);
        // What has passed is forgotten, so an alarm that returns is sent again.
        var unreadable = states.Where(stream => stream.Value is null).Select(stream => AlarmKey(stream.Key, "")).ToList();
        cursor.Sent.RemoveWhere(key => !current.ContainsKey(key) && !unreadable.Exists(p => key.StartsWith(p, StringComparison.Ordinal)));
        try
        {
            foreach (var (key, notification) in current.Where(item => !cursor.Sent.Contains(item.Key)).OrderBy(item => item.Value.Time))
            {
                var body = JsonSerializer.SerializeToUtf8Bytes(notification, StoredJson.Options);
                await webhooks.SendAsync(target, new WebhookCall(notification.Id, body), cancellationToken);
                cursor.Sent.Add(key);
            }
            cursor = cursor with { After = horizon > cursor.After ? horizon : cursor.After };
        }
        catch (WebhookException e)
        {
            LogNotSent(e.Message);
        }
        finally
        {
            await store.WriteJsonAsync(CursorPath, cursor, CancellationToken.None);
        }
    }

    private static string AlarmKey(string stream, string kind) => $"stream/{stream}/{kind}";

    private async Task<Dictionary<string, Notification>> FindAsync(
        DurableTaskClient client, DateTimeOffset after, IReadOnlyDictionary<string, StreamStateView?> states, CancellationToken token)
    {
        var found = new Dictionary<string, Notification>(StringComparer.Ordinal);
        await foreach (var failure in jobs.FailedAsync(client, after, token).Select(Notification.Of))
            found[failure.Id] = failure;
        foreach (var schedule in (await schedules.ListAsync(client, token)).Schedules)
        {
            if (schedule.Last is { JobId: null, Status: JobStatus.Failed } run && Notification.Of(schedule, run) is var failure)
                found[failure.Id] = failure;
        }
        // Several partitions may raise the same alarm.
        foreach (var state in states.Values.OfType<StreamStateView>())
        {
            foreach (var alarm in state.Alarms.OrderBy(alarm => alarm.Since))
                found.TryAdd(AlarmKey(state.Name, alarm.Kind), Notification.Of(state.Name, alarm));
        }
        return found;
    }

    [LoggerMessage(1, LogLevel.Warning, "Could not send a notification; retrying in a minute. {Reason}")]
    private partial void LogNotSent(string reason);

    /// <param name="After">Jobs that failed until then were reported.</param>
    /// <param name="Sent">The keys of the later failures and the current alarms that were reported.</param>
    private sealed record Cursor(DateTimeOffset After, HashSet<string> Sent);
}
