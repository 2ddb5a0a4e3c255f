using Pipeline.Jobs;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>The body of a webhook call.</summary>
/// <param name="Id">Identifies the event; also the call's idempotency key.</param>
/// <param name="Type"><c>job.failed</c>, <c>schedule.failed</c> or <c>stream.alarm</c>.</param>
/// <param name="Time">When it happened.</param>
/// <param name="Text">One line for a chat. It has only validated names, as chats interpret markup.</param>
/// <param name="Subject">The job's id, or the name of the schedule or stream.</param>
/// <param name="Kind">The kind of the job or alarm.</param>
/// <param name="Message">The error.</param>
/// <param name="Name">The job's name.</param>
internal sealed record Notification(
    string Id, string Type, DateTimeOffset Time, string Text, string Subject, string Kind, string? Message, string? Name = null)
{
    public static Notification Of(JobView job) => new(
        Fingerprint.Of($"job/{job.Id}/{job.UpdatedAt.UtcTicks}"), "job.failed", job.UpdatedAt, $"Pipeline job {job.Id} failed.",
        job.Id, job.Kind, job.Error?.Message, job.Name);

    public static Notification Of(ScheduleView schedule, ScheduledRun run) => new(
        Fingerprint.Of($"schedule/{schedule.Name}/{run.Time.UtcTicks}"), "schedule.failed", run.Time,
        $"Pipeline schedule {schedule.Name} could not start its job.", schedule.Name, schedule.Kind, run.Error);

    public static Notification Of(string stream, StreamAlarm alarm) => new(
        Fingerprint.Of($"stream/{stream}/{alarm.Kind}/{alarm.Since.UtcTicks}"), "stream.alarm", alarm.Since,
        $"Pipeline stream {stream} raised the alarm {alarm.Kind}.", stream, alarm.Kind, alarm.Message);
}
