using System.Text.Json;
using Cronos;

namespace Pipeline.Jobs;

/// <summary>When a job runs by itself.</summary>
/// <param name="Cron">A cron expression of five fields: minute, hour, day, month, weekday.</param>
/// <param name="TimeZone">The time zone that it is meant in, by its IANA name.</param>
/// <param name="CatchUp">How many missed times are made up for at most; of more, the latest.</param>
public sealed record JobSchedule(string Cron, string TimeZone, int CatchUp)
{
    /// <summary>Whether a spec has a schedule. In a training, a word or an object of that name is the schedule of the learning rate.</summary>
    internal static bool IsIn(JsonElement spec) => spec.ValueKind == JsonValueKind.Object && spec.TryGetProperty("schedule", out var schedule) && SpecTypes.IsCron(schedule);

    /// <summary>The first time after a moment; null where none comes.</summary>
    public DateTimeOffset? Next(DateTimeOffset after) => Times.Next(after);

    /// <summary>The data interval of a run: from the schedule's time before the last one up to the last one, as of a moment.</summary>
    /// <remarks>Only searches forward, as the scheduler does: Cronos's backward search finds other times where the clocks change.</remarks>
    internal (DateTimeOffset Start, DateTimeOffset End)? IntervalAt(DateTimeOffset moment)
    {
        var cron = Times;
        for (var window = TimeSpan.FromMinutes(2); window < moment - DateTimeOffset.MinValue; window *= 2)
        {
            var times = cron.Between(moment - window, moment);
            if (times.TakeLast(2).ToList() is [var start, var end]) return (start, end);
        }
        return null;
    }

    /// <summary>
    /// For a run at one of the schedule's times, the time of the run on another day. Where the clocks change, the schedule skips or repeats
    /// times by its own rules, which plain date arithmetic does not follow.
    /// </summary>
    /// <param name="run">The run's time.</param>
    /// <param name="sameClockTime">The same time of day on the other day.</param>
    internal DateTimeOffset Align(DateTimeOffset run, DateTimeOffset sameClockTime)
    {
        var shift = new[] { ClockChangeNear(run), ClockChangeNear(sameClockTime) }.Max();
        if (shift == TimeSpan.Zero || Next(run.AddSeconds(-1)) != run) return sameClockTime;
        return Times.Between((sameClockTime - shift).AddSeconds(-1), sameClockTime + shift)
            .DefaultIfEmpty(sameClockTime).MinBy(time => (time - sameClockTime).Duration());
    }

    /// <summary>What users of cron would not expect of the expression; null for nothing.</summary>
    internal string? Warning => Cron.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, _, not ("*" or "?"), _, not ("*" or "?")]
        ? "The day of the month and the weekday must both match. In cron, either one is enough; for that, use two schedules." : null;

    /// <summary>The times that have come since a moment, oldest first.</summary>
    /// <param name="after">The last time that is dealt with.</param>
    /// <param name="now">The present.</param>
    /// <param name="skipped">How many older ones are too many to be made up for.</param>
    public IReadOnlyList<DateTimeOffset> Due(DateTimeOffset after, DateTimeOffset now, out int skipped)
    {
        var due = new Queue<DateTimeOffset>();
        skipped = 0;
        foreach (var time in Times.Between(after, now))
        {
            due.Enqueue(time);
            if (due.Count <= CatchUp) continue;
            due.Dequeue();
            skipped++;
        }
        return [.. due];
    }

    private TimeSpan ClockChangeNear(DateTimeOffset time) =>
        (Zone.OffsetAt(time.AddHours(3)) - Zone.OffsetAt(time.AddHours(-3))).Duration();

    private ZonedCron Times => new(Cron, Zone);

    private IanaZone Zone => IanaZone.Find(TimeZone) ?? throw new TimeZoneNotFoundException(ZoneFault(TimeZone));

    /// <summary>What is wrong with a cron expression; null where nothing is.</summary>
    internal static string? Fault(string cron)
    {
        const string Advice = "Use five fields (minute hour day month weekday), such as '0 6 * * *' for every day at 6:00.";
        try
        {
            return CronExpression.Parse(cron).GetNextOccurrence(DateTimeOffset.UnixEpoch, TimeZoneInfo.Utc) is null ? $"'{cron}' never fires. {Advice}" : null;
        }
        catch (CronFormatException e)
        {
            return $"'{cron}' is not a cron expression: {e.Message} {Advice}";
        }
    }

    /// <summary>What is wrong with the name of a time zone; null where nothing is.</summary>
    internal static string? ZoneFault(string name)
    {
        if (IanaZone.Find(name) is not null) return null;
        var hint = NearestName.Find(name, IanaZone.Names) is { } meant ? $" Did you mean '{meant}'?" : "";
        return $"There is no time zone '{name}'. Use an IANA name such as Europe/Berlin or UTC.{hint}";
    }
}
