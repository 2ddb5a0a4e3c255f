using System.Globalization;
using Pipeline.Monitoring;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>A job's log in each of the formats.</summary>
internal static class JobLogText
{
    public static void Answer(CliContext context, JobLog log) => context.Answer(log, CliJson.Readable.JobLog, WriteCsv, _ =>
    {
        foreach (var entry in log.Entries)
            context.Out.Writer.WriteLine(Line(entry, context.Time.LocalTimeZone));
    });

    /// <summary>An entry as one line; a task's has the time of its end.</summary>
    public static string Line(JobLogEntry entry, TimeZoneInfo zone)
    {
        var time = TimeZoneInfo.ConvertTime(entry.UpdatedAt, zone).ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);
        var level = entry.Level switch { "Information" => "info", "Warning" => "warn", _ => "fail" };
        var task = entry.Task is null ? null : $"{entry.Task} on {entry.Instance}";
        var duration = entry.Milliseconds is { } ms ? $" after {Shown.Duration(TimeSpan.FromMilliseconds(ms))}" : "";
        var outcome = entry.Status is { } status ? status.ToString().ToLowerInvariant() + duration : null;
        return $"{time} {level} {Shown.Text(string.Join(": ", new[] { task, outcome, entry.Message }.OfType<string>()))}";
    }

    private static void WriteCsv(TextWriter writer, JobLog log) => CsvText.Write(
        writer, ["time", "level", "task", "instance", "status", "milliseconds", "message"], log.Entries,
        entry =>
        [
            entry.Time.ToString("O", CultureInfo.InvariantCulture), entry.Level, entry.Task ?? "", entry.Instance ?? "", $"{entry.Status}",
            entry.Milliseconds?.ToString(CultureInfo.InvariantCulture) ?? "", entry.Message ?? "",
        ]);
}
