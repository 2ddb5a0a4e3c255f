using System.Text.Json;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>
/// Calls a webhook, at least once, for each failed job, schedule that could not start its job, stream alarm, member that is down and role
/// that nobody holds, for each table that misses its freshness target or is unhealthy, and for each schedule or subscription that is
/// paused because of its owner.
/// </summary>
/// <remarks>It polls, so a failure is reported even if the instance that saw it has died. A stored cursor says what was sent.</remarks>
internal sealed partial class Notifier(
    ScheduleService schedules, JobService jobService, WebhookClient webhooks, IObjectStore store, TimeProvider time,
    NotificationOutbox outbox, ILogger<Notifier> logger)
{
    /// <summary>The cursor, which every call writes.</summary>
    public const string CursorPath = "notifications.json";

    private const string Streams = "stream/";
    private const string Cluster = "cluster/";
    private const string Tables = "table/";
    private const string Health = "health/";

    // Covers clock skew, and failures that the task hub lists late.
    private static readonly TimeSpan s_overlap = TimeSpan.FromMinutes(10);

    /// <summary>The time until which failed jobs were reported.</summary>
    public async Task<DateTimeOffset> ReportedUntilAsync(CancellationToken cancellationToken) => (await LoadAsync(cancellationToken)).After;

    /// <summary>Sends what is new in a sample, oldest first. If the receiver is down, the rest waits for the next call.</summary>
    public async Task NotifyAsync(DurableTaskClient? client, AppSample sample, WebhookTarget target, CancellationToken cancellationToken)
    {
        var cursor = await LoadAsync(cancellationToken);
        var current = new Dictionary<string, Notification>(StringComparer.Ordinal);
        if (sample.Jobs is not null && client is not null)
            await AddJobsAsync(current, client, sample.Jobs.Failed.Where(job => job.UpdatedAt > cursor.After), cancellationToken);
        foreach (var (name, state) in sample.Streams ?? new Dictionary<string, StreamStateView?>())
            AddAlarms(current, name, state, cursor);
        foreach (var (name, freshness) in sample.Tables?.Where(table => table.Value.Alarm is not null) ?? [])
            current[Tables + name] = Notification.OfStale(name, freshness, time.GetUtcNow());
        foreach (var (name, issues) in sample.Health?.AsEnumerable() ?? [])
        {
            // Being behind for a while is normal.
            if (HealthIssue.StateOf(name, issues) is > HealthState.Stale and var state)
                current[$"{Health}{name}/{state}"] = Notification.OfUnhealthy(name, state, issues, time.GetUtcNow());
        }

        foreach (var member in sample.Cluster?.Members.Where(member => member.Status == MemberStatus.Down) ?? [])
            current[$"{Cluster}member/{member.Name}"] = Notification.Of(member);
        foreach (var role in sample.Cluster?.Roles.Where(role => role.Members == 0) ?? [])
            current[$"{Cluster}role/{role.Name}"] = Notification.Of(role, time.GetUtcNow());

        // What has passed is forgotten, so an alarm that returns is sent again.
        cursor.Sent.RemoveWhere(key => !current.ContainsKey(key) && Covers(sample, key));
        try
        {
            foreach (var (key, notification) in current.Where(item => !cursor.Sent.Contains(item.Key)).OrderBy(item => item.Value.Time))
            {
                await SendAsync(notification);
                cursor.Sent.Add(key);
            }

            if (sample is { Jobs: { } jobs, Streams: not null } && jobs.At - s_overlap > cursor.After)
                cursor = cursor with { After = jobs.At - s_overlap };
            await outbox.DrainAsync(SendAsync, cancellationToken);
        }
        catch (WebhookException e)
        {
            LogNotSent(e.Message);
        }
        finally
        {
            await store.WriteJsonAsync(CursorPath, cursor, CancellationToken.None);
        }

        async Task SendAsync(Notification notification)
        {
            var body = JsonSerializer.SerializeToUtf8Bytes(notification, StoredJson.Options);
            await webhooks.SendAsync(target, new WebhookCall(notification.Id, body), cancellationToken);
        }
    }

    // Whether a sample would show the event with a key.
    private static bool Covers(AppSample sample, string key) => key[..(key.IndexOf('/', StringComparison.Ordinal) + 1)] switch
    {
        Cluster => sample.Cluster is not null,
        Health => sample.Health is not null,
        Tables => sample.Tables is not null,
        Streams => sample.Streams is { } streams && (!streams.TryGetValue(key.Split('/')[1], out var state) || state is not null),
        _ => sample.Jobs is not null,
    };

    private void AddAlarms(Dictionary<string, Notification> found, string stream, StreamStateView? state, Cursor cursor)
    {
        var alarms = state?.Alarms ?? [new StreamAlarm("unreadable", "Its state cannot be read. See the app's log.", time.GetUtcNow())];
        // Several partitions may raise the same alarm.
        foreach (var alarm in alarms.OrderBy(alarm => alarm.Since))
            found.TryAdd($"{Streams}{stream}/{alarm.Kind}", Notification.Of(stream, alarm));
        var ended = state?.EndedAlarms.Where(one => one.EndedAt > cursor.After) ?? [];
        foreach (var (alarm, endedAt) in ended.GroupBy(one => one.Alarm.Kind).Select(kind => kind.MaxBy(one => one.EndedAt)!))
        {
            var (raised, key) = ($"{Streams}{stream}/{alarm.Kind}", $"{Streams}{stream}/{alarm.Kind}/{endedAt.UtcTicks}");
            found[key] = Notification.Of(stream, alarm) with { EndedAt = endedAt };
            if (cursor.Sent.Contains(raised) || found.ContainsKey(raised))
                cursor.Sent.Add(key);
        }
    }

    private async Task AddJobsAsync(
        Dictionary<string, Notification> found, DurableTaskClient client, IEnumerable<JobView> failed, CancellationToken cancellationToken)
    {
        foreach (var failure in failed.Select(Notification.OfFailure))
            found[failure.Id] = failure;
        foreach (var schedule in (await schedules.ListAsync(client, cancellationToken)).Schedules)
        {
            if (schedule.Last is { JobId: null, Status: JobStatus.Failed } run && Notification.Of(schedule, run) is var failure)
                found[failure.Id] = failure;
            if (schedule.PauseReason is not null && Notification.OfPaused(schedule) is var pause)
                found[pause.Id] = pause;
        }
        foreach (var (subscription, reason) in await new SubscriptionStore(jobService, store).ListPausedAsync(cancellationToken))
        {
            var pause = Notification.OfPaused(subscription, reason, time.GetUtcNow());
            found[pause.Id] = pause;
        }
    }

    private async Task<Cursor> LoadAsync(CancellationToken cancellationToken) =>
        await store.ReadOrDefaultAsync<Cursor>(CursorPath, cancellationToken) ?? new Cursor(time.GetUtcNow() - s_overlap, []);

    [LoggerMessage(1, LogLevel.Warning, "Could not send a notification; retrying in a minute. {Reason}")]
    private partial void LogNotSent(string reason);

    /// <param name="After">Jobs that failed and alarms that ended until then were reported.</param>
    /// <param name="Sent">The keys of the later ones, and of the current conditions, that were reported.</param>
    private sealed record Cursor(DateTimeOffset After, HashSet<string> Sent);
}
