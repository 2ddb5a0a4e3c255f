using System.Globalization;
using System.Xml;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Storage;

/// <summary>How long the earlier versions of tables can be read, unless a table says otherwise.</summary>
/// <param name="Time">So long after they were replaced.</param>
public sealed record TableRetention(TimeSpan Time)
{
    /// <summary>The setting.</summary>
    public const string Setting = "PipelineDatasetRetention";

    /// <summary>Delta's table property for how long the data files of earlier versions stay.</summary>
    internal const string OfFiles = "delta.deletedFileRetentionDuration";

    /// <summary>Delta's table property for how long the log of earlier versions stays.</summary>
    internal const string OfLog = "delta.logRetentionDuration";

    private static readonly TimeSpan s_max = TimeSpan.FromDays(36_525);

    /// <summary>A week.</summary>
    public static TableRetention Usual { get; } = new(TimeSpan.FromDays(7));

    /// <summary>What is configured.</summary>
    /// <exception cref="StorageException">The setting makes no sense.</exception>
    public static TableRetention Read(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return configuration[Setting] is not { Length: > 0 } text ? Usual
            : Duration.TryParse(text, out var time) ? new TableRetention(time)
            : throw new StorageException($"The setting {Setting} is '{text}'; it must be a duration such as 7d.");
    }

    /// <summary>An interval as every Delta engine reads it; null unless it is a number of hours from one hour to 100 years.</summary>
    internal static string? Normalize(string text)
    {
        // A shorter period would delete files that running queries still read.
        if (Parse(text) is not { TotalHours: >= 1 } time || time >= s_max || time.Ticks % TimeSpan.TicksPerHour != 0) return null;
        return time.Hours == 0 ? string.Create(CultureInfo.InvariantCulture, $"interval {time.Days} days")
            : string.Create(CultureInfo.InvariantCulture, $"interval {time.TotalHours} hours");
    }

    /// <summary>How long the data files of a table's earlier versions stay.</summary>
    internal TimeSpan ForFilesOf(DeltaSnapshot table) => Parse(table.Metadata.Configuration.GetValueOrDefault(OfFiles)) ?? Time;

    /// <summary>How long the log of a table's earlier versions stays.</summary>
    internal TimeSpan ForLogOf(DeltaSnapshot table) => Parse(table.Metadata.Configuration.GetValueOrDefault(OfLog)) ?? ForFilesOf(table);

    // Delta writes "interval 7 days", and takes "7 days" too. Earlier versions of Pipeline took ISO 8601.
    private static TimeSpan? Parse(string? text)
    {
        var words = text?.ToUpperInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
        var seconds = (words is ["INTERVAL", .. var rest] ? rest : words) switch
        {
            [var number, var unit] when double.TryParse(number, CultureInfo.InvariantCulture, out var count) => count * SecondsOf(unit),
            [var iso] => SecondsOfIso(iso),
            _ => null,
        };
        return seconds is >= 0 and var valid ? TimeSpan.FromSeconds(Math.Min(valid, s_max.TotalSeconds)) : null;
    }

    private static double? SecondsOf(string unit) => unit.TrimEnd('S') switch
    {
        "WEEK" => 7 * TimeSpan.SecondsPerDay,
        "DAY" => TimeSpan.SecondsPerDay,
        "HOUR" => TimeSpan.SecondsPerHour,
        "MINUTE" => TimeSpan.SecondsPerMinute,
        "SECOND" => 1,
        _ => null,
    };

    private static double? SecondsOfIso(string text)
    {
        try
        {
            return XmlConvert.ToTimeSpan(text).TotalSeconds;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return null;
        }
    }
}
