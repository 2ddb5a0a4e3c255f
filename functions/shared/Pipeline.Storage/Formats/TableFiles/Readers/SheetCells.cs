using System.Globalization;
using System.Text.RegularExpressions;
using ExcelDataReader;

namespace Pipeline.Storage;

/// <summary>Spells a sheet's cells as delimited text. Only its format shows that a number is a time, a duration or a code.</summary>
internal sealed partial class SheetCells(IExcelDataReader reader, ReadReport report)
{
    // What the reader makes of the number 0 in Excel's two date systems.
    private static readonly DateTime s_zero1900 = new(1899, 12, 31);
    private static readonly DateTime s_zero1904 = new(1904, 1, 1);

    /// <summary>The positions of the columns that have had a duration.</summary>
    public HashSet<int> DurationColumns { get; } = [];

    /// <summary>Spells a cell of the current row; null for a blank one.</summary>
    public string? Spell(int column) => reader.GetValue(column) switch
    {
        null => null,
        bool truth => truth ? "true" : "false",
        TimeSpan duration => Duration(duration, column),
        // A later one is a timestamp whose date is not shown.
        DateTime { Year: <= 1904 } time when ShowsOnlyTime(column) => TimeOrDuration(Elapsed(time), column),
        DateTime { TimeOfDay.Ticks: 0 } day => day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
        DateTime time => time.ToString("yyyy-MM-dd HH:mm:ss.FFF", CultureInfo.InvariantCulture),
        int number => Integer(number, column),
        double number when number == Math.Truncate(number) && Math.Abs(number) < 1e15 => Integer((long)number, column),
        IFormattable other => other.ToString(null, CultureInfo.InvariantCulture),
        var text => $"\"{text.ToString()!.Replace("\"", "\"\"", StringComparison.Ordinal)}\"",
    };

    private static TimeSpan Elapsed(DateTime time)
    {
        if (time.Year >= 1903) return time - s_zero1904;
        // The time of a negative number counts forwards, and Excel has a 29 February 1900.
        if (time < s_zero1900) return time.Date.AddDays(1) - s_zero1900 - time.TimeOfDay;
        return (time is { Year: 1900, Month: < 3 } or { Year: 1899 } ? time : time.AddDays(1)) - s_zero1900;
    }

    // A fraction of a day is not exact, and Excel shows no more than milliseconds.
    private static string Clock(TimeSpan time)
    {
        var (hours, rest) = Math.DivRem((long)Math.Round(Math.Abs(time.TotalMilliseconds)), TimeSpan.MillisecondsPerHour);
        var minutes = new TimeOnly(rest * TimeSpan.TicksPerMillisecond);
        return string.Create(CultureInfo.InvariantCulture, $"{(time < TimeSpan.Zero ? "-" : "")}{hours:D2}:{minutes:mm:ss.FFF}");
    }

    private string TimeOrDuration(TimeSpan time, int column) => time is { Ticks: >= 0, Days: 0 } ? Clock(time) : Duration(time, column);

    private string Duration(TimeSpan duration, int column)
    {
        DurationColumns.Add(column);
        return Clock(duration);
    }

    private string Integer(long number, int column)
    {
        var digits = number.ToString(CultureInfo.InvariantCulture);
        if (number < 0 || reader.GetNumberFormatString(column) is not { } format || !format.Contains("00", StringComparison.Ordinal))
            return digits;
        var pattern = PatternOf(format);
        var width = pattern.AsSpan().Count('0');
        if (width <= digits.Length || pattern.AsSpan().ContainsAnyExcept("0- ()")) return digits;
        report.Add($"Numbers with the format {format} keep their leading zeros, as codes. To read them as numbers, declare their type.");
        return digits.PadLeft(width, '0');
    }

    private bool ShowsOnlyTime(int column)
    {
        var pattern = PatternOf(reader.GetNumberFormatString(column) ?? "").AsSpan();
        return pattern.ContainsAny("hHsS") && !pattern.ContainsAny("dDyY");
    }

    // The section for positive numbers, without literal text, colours and locales.
    private static string PatternOf(string format) => Decoration().Replace(format, "").Split(';')[0];

    [GeneratedRegex("""("[^"]*")|\[[^\]]*\]|[\\_*].""")]
    private static partial Regex Decoration();
}
