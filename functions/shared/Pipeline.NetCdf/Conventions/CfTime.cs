using System.Globalization;
using System.Text.RegularExpressions;
using NodaTime;

namespace Pipeline.NetCdf;

/// <summary>Decodes the times of the CF conventions, whose units read like <c>hours since 1900-01-01</c>, to microseconds.</summary>
internal sealed partial class CfTime
{
    // Some climatologies lie in the year 0, which began 368 days before the Gregorian year 1.
    private const int EarliestDay = -368;

    private static readonly LocalDate s_firstDay = new(1, 1, 1);
    private static readonly LocalDate s_gregorianStart = new(1582, 10, 15);

    private readonly string _calendar;
    private readonly decimal _unit;
    private readonly decimal _origin;

    // The months of a calendar whose years are all alike; empty for a real one.
    private readonly int[] _months;

    private CfTime(Match units, string calendar)
    {
        _calendar = calendar;
        _months = MonthsOf(calendar);
        _unit = MicrosecondsOf(units.Groups["unit"].Value.ToLowerInvariant());
        StartsInYearZero = Number("year") == 0 && (IsMixed || calendar == "julian");
        var zone = (units.Groups["sign"].Value == "-" ? -1 : 1) * ((Number("zoneHour") * 60) + Number("zoneMinute"));
        var seconds = (Number("hour") * 3600) + ((Number("minute") - zone) * 60) + Number("second");
        var day = DayOf((int)Number("year"), (int)Number("month", 1), (int)Number("day", 1));
        _origin = ((decimal)day * TimeSpan.MicrosecondsPerDay) + (seconds * TimeSpan.MicrosecondsPerSecond);

        decimal Number(string group, int otherwise = 0) =>
            units.Groups[group] is { Success: true } found ? decimal.Parse(found.Value, CultureInfo.InvariantCulture) : otherwise;
    }

    /// <summary>Whether every date of its calendar is also a Gregorian one. February 30 is not.</summary>
    public bool HasTimestamps => _calendar is "standard" or "gregorian" or "proleptic_gregorian" or "noleap" or "365_day";

    public bool HasNanoseconds => _unit < 1;

    /// <summary>Whether its units count from a time that is no timestamp, as the year 1 of a model does.</summary>
    public bool StartsEarly => _origin < (decimal)DayOf(IsMixed ? 1583 : 1, 1, 1) * TimeSpan.MicrosecondsPerDay;

    /// <summary>Whether its units count from the year 0, which its calendar does not have.</summary>
    public bool StartsInYearZero { get; }

    private bool IsMixed => _calendar is "standard" or "gregorian";

    /// <summary>Null if the units are not those of times.</summary>
    /// <exception cref="FormatException">They are, but cannot be decoded.</exception>
    public static CfTime? Parse(string? units, string? calendar)
    {
        if (units?.Contains(" since ", StringComparison.Ordinal) != true) return null;
        try
        {
            return Units().Match(units.Trim()) is { Success: true } match ? new CfTime(match, calendar?.ToLowerInvariant() ?? "standard")
                : throw new FormatException("its units have no valid date");
        }
        catch (ArgumentOutOfRangeException e)
        {
            throw new FormatException("its units have no valid date", e);
        }
    }

    /// <summary>Whether a timestamp means a time of this calendar. The standard calendar is the Julian one before October 1582.</summary>
    public bool IsTimestamp(CalendarTime time) =>
        time.IsGregorian && !(IsMixed && new LocalDate(time.Year, time.Month, time.Day) < s_gregorianStart);

    /// <exception cref="FormatException">A timestamp cannot have that date.</exception>
    public DateTime ToTimestamp(decimal value) => Decode(value) is var time && IsTimestamp(time)
        ? new DateTime(time.Year, time.Month, time.Day) + time.Time.ToTimeSpan() : throw OutOfRange();

    /// <exception cref="FormatException">The time is outside the years 0 to 9999.</exception>
    public CalendarTime Decode(decimal value)
    {
        var max = DateTime.MaxValue.Ticks / TimeSpan.TicksPerMicrosecond;
        var microseconds = Math.Abs(value) < max / _unit ? Round(_origin + (value * _unit)) : throw OutOfRange();
        var days = Math.Floor(microseconds / TimeSpan.MicrosecondsPerDay);
        if (days < (_months.Length > 0 ? 0 : EarliestDay) || microseconds > max) throw OutOfRange();
        var (year, month, day) = DateOf((int)days);
        var time = new TimeOnly((long)(microseconds - (days * TimeSpan.MicrosecondsPerDay)) * TimeSpan.TicksPerMicrosecond);
        return year is >= 0 and <= 9999 ? new CalendarTime(year, month, day, time) : throw OutOfRange();
    }

    public static FormatException OutOfRange() =>
        new("A time is outside the years that its column can have. Check its units and _FillValue.");

    private static int[] MonthsOf(string calendar) => calendar switch
    {
        "standard" or "gregorian" or "proleptic_gregorian" or "julian" => [],
        "noleap" or "365_day" => [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31],
        "all_leap" or "366_day" => [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31],
        "360_day" => [.. Enumerable.Repeat(30, 12)],
        _ => throw new FormatException("its calendar is unknown"),
    };

    private decimal MicrosecondsOf(string unit) => (unit.Length > 2 ? unit.TrimEnd('s') : unit) switch
    {
        "month" when _calendar == "360_day" => 30 * TimeSpan.MicrosecondsPerDay,
        "day" or "d" => TimeSpan.MicrosecondsPerDay,
        "hour" or "hr" or "h" => TimeSpan.MicrosecondsPerHour,
        "minute" or "min" => TimeSpan.MicrosecondsPerMinute,
        "second" or "sec" or "s" => TimeSpan.MicrosecondsPerSecond,
        "millisecond" or "msec" or "ms" => TimeSpan.MicrosecondsPerMillisecond,
        "microsecond" => 1,
        "nanosecond" => 0.001m,
        _ => throw new FormatException("its unit has no fixed length"),
    };

    // A double of many days can miss midnight by a microsecond, and would then fall on the day before. cftime rounds so, too.
    private decimal Round(decimal microseconds)
    {
        var nearest = Math.Round(microseconds);
        var second = Math.Round(microseconds / TimeSpan.MicrosecondsPerSecond) * TimeSpan.MicrosecondsPerSecond;
        return _unit >= TimeSpan.MicrosecondsPerSecond && Math.Abs(microseconds - second) < 1 ? second : nearest;
    }

    private int DayOf(int year, int month, int day)
    {
        if (_months.Length > 0)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)day - 1, (uint)_months.ElementAtOrDefault(month - 1));
            return (year * _months.Sum()) + _months.Take(month - 1).Sum() + day - 1;
        }

        var isJulian = _calendar == "julian" || (IsMixed && (year, month, day).CompareTo((1582, 10, 15)) < 0);
        var date = new LocalDate(year, month, day, isJulian ? CalendarSystem.Julian : CalendarSystem.Iso);
        return Period.DaysBetween(s_firstDay, date.WithCalendar(CalendarSystem.Iso));
    }

    private (int Year, int Month, int Day) DateOf(int days)
    {
        if (_months.Length == 0)
        {
            var date = s_firstDay.PlusDays(days);
            if (_calendar == "julian" || (IsMixed && date < s_gregorianStart)) date = date.WithCalendar(CalendarSystem.Julian);
            return (date.Year, date.Month, date.Day);
        }

        var (year, day) = Math.DivRem(days, _months.Sum());
        var month = 0;
        while (day >= _months[month]) day -= _months[month++];
        return (year, month + 1, day + 1);
    }

    [GeneratedRegex("""
        ^(?<unit>[A-Za-z]+) \s+ since \s+ (?<year>[0-9]{1,4}) (-(?<month>[0-9]{1,2}) (-(?<day>[0-9]{1,2}))?)?
        ((T|\s+) (?<hour>[0-9]{1,2}) (:(?<minute>[0-9]{1,2}) (:(?<second>[0-9]{1,2}(\.[0-9]{0,12})?))?)?)?
        \s* (Z|UTC|GMT)? ((?<sign>[-+\s]) (?<zoneHour>[0-9]{1,2}) :? (?<zoneMinute>[0-9]{2})?)?$
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Units();
}
