using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>The body of a webhook call.</summary>
/// <param name="Id">Identifies the event; also the call's idempotency key.</param>
/// <param name="Type">The event, such as <c>job.failed</c> or <c>schedule.paused</c>.</param>
/// <param name="Time">When it happened.</param>
/// <param name="Text">One line for a chat. It has only validated names, as chats interpret markup.</param>
/// <param name="Subject">The job's id, or the name of the schedule, table, stream, member or role.</param>
/// <param name="Kind">The kind of the job or alarm.</param>
/// <param name="Message">The error.</param>
/// <param name="Name">The job's name.</param>
internal sealed record Notification(
    string Id, string Type, DateTimeOffset Time, string Text, string Subject, string Kind, string? Message, string? Name = null)
{
    private const int MaxFiles = 10;

    /// <summary>When the alarm ended, if it did before it was sent.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    public static Notification Of(ClusterMember member) => new(
        Fingerprint.Of($"member/{member.Name}/{member.SeenAt.UtcTicks}"), "member.down", member.SeenAt,
        $"Pipeline member {member.Name} is down.", member.Name, "cluster", $"Its last heartbeat was at {member.SeenAt:u}.");

    public static Notification Of(ClusterRole role, DateTimeOffset now) => new(
        Fingerprint.Of($"role/{role.Name}/{now.UtcTicks}"), "role.unheld", now,
        $"No Pipeline member holds the role {role.Name}.", role.Name, "cluster", role.Warning);

    public static Notification Of(JobView job) => new(
        Fingerprint.Of($"job/{job.Id}/{job.UpdatedAt.UtcTicks}"), "job.failed", job.UpdatedAt, $"Pipeline job {job.Id} failed.",
        job.Id, job.Kind, job.Error?.Message, job.Name);

    public static Notification OfFailure(JobView job)
    {
        if (job is not { Progress.Stage: RejectedJobOrchestrator.TaskName, Error.Task: RejectedJobOrchestrator.TaskName, Tasks: null }
            || InboxFunctions.IsJobId(job.Id) || Subscription.IsJobId(job.Id))
            return Of(job);
        // The id of a scheduled job is its schedule's name and a time.
        var schedule = job.Id[..job.Id.LastIndexOf('-')];
        return new Notification(
            Of(job).Id, "schedule.failed", job.UpdatedAt, $"Pipeline schedule {schedule} could not start its job {job.Id}.", schedule,
            job.Kind, job.Error.Message);
    }

    public static Notification Of(ScheduleView schedule, ScheduledRun run) => new(
        Fingerprint.Of($"schedule/{schedule.Name}/{run.Time.UtcTicks}"), "schedule.failed", run.Time,
        $"Pipeline schedule {schedule.Name} could not start its job.", schedule.Name, schedule.Kind, run.Error);

    public static Notification OfPaused(ScheduleView schedule) => new(
        Fingerprint.Of($"schedule/{schedule.Name}/paused/{schedule.UpdatedAt.UtcTicks}"), "schedule.paused", schedule.UpdatedAt,
        $"Pipeline schedule {schedule.Name} was paused.", schedule.Name, "owner", schedule.PauseReason);

    public static Notification OfPaused(Subscription subscription, string reason, DateTimeOffset now) => new(
        Fingerprint.Of(subscription.Path, subscription.ETag, reason), "subscription.paused", now,
        $"Pipeline subscription {subscription.Name} was paused.", subscription.Name, "owner", reason);

    public static Notification OfStale(string table, FreshnessView freshness, DateTimeOffset now)
    {
        var since = freshness.Since ?? now;
        return new Notification(
            Fingerprint.Of($"table/{table}/{freshness.Target}/{since.UtcTicks}"), "table.stale", since,
            $"Pipeline table {WithoutMarkup(table)} misses its freshness target.", table, "freshness", freshness.Alarm);
    }

    public static Notification OfUnhealthy(string table, HealthState state, List<HealthIssue> issues, DateTimeOffset now) => new(
        Fingerprint.Of([$"health/{table}/{now.UtcDateTime.Date.Ticks}", .. issues.Select(issue => issue.Detail)]), "table.unhealthy", now,
        $"Pipeline table {WithoutMarkup(table)} has the state {state}.", table, $"{state}",
        string.Join('\n', issues.Select(issue => $"{(issue.Table == table ? "It" : "A source")} {issue.Cause.Predicate}.").Distinct()));

    public static Notification Of(string stream, StreamAlarm alarm) => new(
        Fingerprint.Of($"stream/{stream}/{alarm.Kind}/{alarm.Since.UtcTicks}"), "stream.alarm", alarm.Since,
        $"Pipeline stream {stream} raised the alarm {alarm.Kind}.", stream, alarm.Kind, alarm.Message);

    public static Notification OfUnloaded(string table, IReadOnlyList<UnloadedEntry> files, bool isConfidential)
    {
        var details = files.Take(MaxFiles).Select(file => isConfidential ? $"{file.Explain().Reason} {file.Explain().Remedy}"
            : $"{file.ToView().Path}: {file.ToView().Reason} {file.Explain().Remedy}");
        return new Notification(
            Fingerprint.Of(files.Select(file => $"file/{file.Path}/{file.ETag}/{file.Cause}")), "file.unloaded", files[0].Since,
            $"Pipeline: {UnloadedList.Describe(WithoutMarkup(table), files.Count)}.", table, "arrival",
            string.Join('\n', details.Distinct()));
    }

    private static string WithoutMarkup(string table) =>
        string.Concat(table.Select(c => char.IsLetterOrDigit(c) || c is '.' or '-' ? c : '_'));
}
