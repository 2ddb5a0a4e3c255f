using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Schedules in each of the formats.</summary>
internal static class ScheduleText
{
    private const int RecentRuns = 10;

    /// <summary>Writes all schedules as the answer.</summary>
    public static void Answer(CliContext context, ScheduleList list)
    {
        context.AnswerList(
            list, CliJson.Readable.ScheduleList, (writer, all) => WriteCsv(writer, all.Schedules), Table(list.Schedules, context.Time.LocalTimeZone),
            none: "There are no schedules yet; a view's SCHEDULE clause creates one, as does 'submit' of a spec with a \"schedule\".");
        context.NoteUnreadable(list.Unreadable);
    }

    /// <summary>Writes one schedule as the answer.</summary>
    public static void Answer(CliContext context, ScheduleView schedule) => context.Answer(schedule, CliJson.Readable.ScheduleView, (writer, one) => WriteCsv(writer, [one]), one =>
    {
        foreach (var line in Lines(one, context.Time.LocalTimeZone))
            context.Out.WriteLine(line);
    });

    /// <summary>Writes a schedule's runs as the answer.</summary>
    public static void Answer(CliContext context, ScheduleRuns runs) => context.AnswerList(
        runs, CliJson.Readable.ScheduleRuns, WriteCsv, Table(runs.Runs, context.Time.LocalTimeZone), none: "It has not run yet.");

    /// <summary>Adds the latest runs to a schedule that was shown for people.</summary>
    public static void WriteRecent(CliContext context, ScheduleRuns runs)
    {
        context.Out.WriteLine("");
        context.WriteTable(Table(runs.Runs.Take(RecentRuns).ToList(), context.Time.LocalTimeZone));
        if (runs.Runs.Count > RecentRuns) context.Note("--runs lists more.");
    }

    private static TextTable Table(IReadOnlyList<ScheduleRunView> runs, TimeZoneInfo zone) => TextTable.Of(
        [new("time"), new("job"), new("status"), new("took", true), new("result")],
        runs,
        run =>
        [
            Shown.Moment(run.Time, zone),
            run.JobId ?? "",
            run.Status?.ToString() ?? "deleted",
            run.Milliseconds is { } took ? Shown.Duration(TimeSpan.FromMilliseconds(took)) : "",
            run.Error ?? run.Summary ?? "",
        ]);

    private static void WriteCsv(TextWriter writer, ScheduleRuns runs) => CsvText.Write(
        writer,
        ["time", "job", "status", "milliseconds", "summary", "error"],
        runs.Runs,
        run => [Utc(run.Time), run.JobId, run.Status?.ToString(), CsvText.Number(run.Milliseconds), run.Summary, run.Error]);

    private static TextTable Table(IReadOnlyList<ScheduleView> schedules, TimeZoneInfo zone) => TextTable.Of(
        [new("schedule"), new("times"), new("time zone"), new("next"), new("last"), new("job"), new("status"), new("error")],
        schedules,
        s =>
        [
            s.Name,
            s.Schedule,
            s.TimeZone,
            Next(s, zone),
            s.Last is { } last ? Shown.Moment(last.Time, zone) : "",
            s.Last?.JobId ?? "",
            s.Last?.Status?.ToString() ?? "",
            s.PauseReason ?? s.Last?.Error ?? "",
        ]).WithOptional(4, "owner", [.. schedules.Select(schedule => schedule.Owner)]);

    // Times are UTC.
    private static void WriteCsv(TextWriter writer, IEnumerable<ScheduleView> schedules) => CsvText.Write(
        writer,
        ["name", "kind", "schedule", "timeZone", "status", "next", "lastTime", "lastJob", "lastStatus", "lastError", "skipped"],
        schedules,
        s => [s.Name, s.Kind, s.Schedule, s.TimeZone, s.Status.ToString(), Utc(s.Next), Utc(s.Last?.Time), s.Last?.JobId, s.Last?.Status?.ToString(), s.Last?.Error, CsvText.Number(s.Skipped)]);

    // A fact a line.
    private static IEnumerable<string> Lines(ScheduleView schedule, TimeZoneInfo zone)
    {
        yield return $"schedule  {Shown.Text(schedule.Name)}: {schedule.Kind} jobs at {Shown.Text(schedule.Schedule)}, {Shown.Text(schedule.TimeZone)}";
        if (schedule.Table is { } table)
            yield return $"table     {Shown.Text(table)}";
        if (schedule.Warning is { } warning)
            yield return $"warning   {Shown.Text(warning)}";
        yield return $"next      {Next(schedule, zone)}";
        if (schedule.PauseReason is { } reason)
            yield return $"reason    {Shown.Text(reason)}";
        if (schedule.Owner is { } owner)
            yield return $"owner     {Shown.Text(owner)}";
        if (schedule.Last is { } last)
        {
            yield return $"last      {Shown.Moment(last.Time, zone)}{(last.JobId is { } job ? $", job {Shown.Text(job)}" : "")}{(last.Status is { } status ? $": {status}" : "")}";
            if (last.Error is { } error)
                yield return $"error     {Shown.Text(error)}";
        }
        if (schedule.Skipped > 0)
            yield return $"skipped   {Shown.Count(schedule.Skipped, "missed run")}; \"catchUp\" in the spec sets how many are run late";
    }

    private static string Next(ScheduleView schedule, TimeZoneInfo zone) => schedule.Next is { } next ? Shown.Moment(next, zone) : schedule.Status == ScheduleState.Paused ? "paused" : "never";

    private static string? Utc(DateTimeOffset? time) => time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
