using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>A schedule (<c>GET /api/schedules/{name}</c>).</summary>
/// <param name="Name">The schedule name: the <c>id</c> in its spec, or the <c>name</c> if there is no id.</param>
/// <param name="Kind">The kind of its jobs.</param>
/// <param name="Schedule">The cron expression.</param>
/// <param name="TimeZone">The time zone in which the cron expression is evaluated.</param>
/// <param name="Status">Whether the schedule is active or paused.</param>
/// <param name="Next">The time of the next run; null while paused.</param>
/// <param name="Last">The outcome of the last run; null before the first run.</param>
/// <param name="Skipped">The number of missed runs that were skipped because they exceeded <c>catchUp</c> in the spec.</param>
/// <param name="CreatedAt">When the schedule was created.</param>
/// <param name="UpdatedAt">When its spec or status last changed.</param>
/// <param name="Spec">The spec of its jobs; null in a list.</param>
public sealed record ScheduleView(
    string Name,
    string Kind,
    string Schedule,
    string TimeZone,
    ScheduleState Status,
    DateTimeOffset? Next,
    ScheduledRun? Last,
    int Skipped,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt,
    JsonElement? Spec = null)
{
    /// <summary>Where the expression means something else than in cron; null if it does not.</summary>
    public string? Warning { get; init; }

    /// <summary>Who its jobs run as, such as <c>user:anna</c>; null if it has no owner.</summary>
    public string? Owner { get; init; }

    /// <summary>Why the app has paused it: its owner was removed or lost the role. Null otherwise.</summary>
    public string? PauseReason { get; init; }

    /// <summary>The table or materialized view whose <c>SCHEDULE</c> clause it is; null for the schedule of a spec.</summary>
    public string? Table { get; init; }
}

/// <summary>The outcome of one scheduled run.</summary>
/// <param name="Time">The scheduled time.</param>
/// <param name="JobId">The job's id; null if no job could be started.</param>
/// <param name="Status">The job's status; null if the job has been deleted.</param>
/// <param name="Error">Why the job failed or could not be started; otherwise null.</param>
public sealed record ScheduledRun(DateTimeOffset Time, string? JobId, JobStatus? Status = null, string? Error = null);

/// <summary>Whether a schedule is active or paused.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ScheduleState>))]
public enum ScheduleState
{
    /// <summary>Starts a job at each scheduled time.</summary>
    Active,

    /// <summary>Starts no jobs until resumed. Runs missed while paused are not caught up.</summary>
    Paused,
}

/// <summary>All schedules, sorted by name (<c>GET /api/schedules</c>).</summary>
/// <param name="Schedules">The schedules.</param>
/// <param name="Unreadable">Schedules that cannot be read; null if there are none.</param>
public sealed record ScheduleList(IReadOnlyList<ScheduleView> Schedules, IReadOnlyList<Unreadable>? Unreadable = null);
