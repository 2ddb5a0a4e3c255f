using Cronos;

namespace Pipeline.Jobs;

/// <summary>
/// The times of a cron expression in an <see cref="IanaZone"/>. Cronos takes only the system's zones, so it finds the local times, and this
/// applies its rules for clock changes. A skipped time fires when the clocks change. A repeated time fires once, or twice if the
/// expression has a wildcard, a range or a step in its minutes or hours.
/// </summary>
internal sealed class ZonedCron(string cron, IanaZone zone)
{
    private static readonly string[] s_periodicMacros = ["@hourly", "@every_minute", "@every_second"];

    private readonly CronExpression _expression = CronExpression.Parse(cron);
    private readonly bool _isPeriodic = IsPeriodic(cron.Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    /// <summary>The times after one moment, up to and including another.</summary>
    public IEnumerable<DateTimeOffset> Between(DateTimeOffset after, DateTimeOffset until)
    {
        for (var time = Next(after); time <= until; time = Next(time.Value)) yield return time.Value;
    }

    /// <summary>The first time after a moment; null if there is none.</summary>
    public DateTimeOffset? Next(DateTimeOffset after)
    {
        var (from, isInclusive) = (after, false);
        while (FirstAtSameOffset(from, isInclusive) is { } time)
        {
            if (zone.ChangeAfter(from) is not { } change || time < change.At) return time;
            var isSkipped = time < change.At + (change.After - change.Before);
            if (isSkipped) return change.At.ToOffset(change.After);
            (from, isInclusive) = (change.At, true);
        }

        return null;
    }

    // The first time if the clocks were never changed again.
    private DateTimeOffset? FirstAtSameOffset(DateTimeOffset from, bool isInclusive)
    {
        if (!_isPeriodic && zone.ChangeAtOrBefore(from) is { } change)
        {
            var endOfRepetition = change.At + (change.Before - change.After);
            if (from < endOfRepetition) (from, isInclusive) = (endOfRepetition, true);
        }

        var local = zone.Convert(from);
        var found = _expression.GetNextOccurrence(DateTime.SpecifyKind(local.DateTime, DateTimeKind.Utc), isInclusive);
        return found is { } time ? new DateTimeOffset(time.Ticks, local.Offset) : null;
    }

    private static bool IsPeriodic(string[] fields) => s_periodicMacros.Contains(fields[0], StringComparer.OrdinalIgnoreCase)
        || fields.Take(2).Any(field => field.AsSpan().ContainsAny("*?-/"));
}
