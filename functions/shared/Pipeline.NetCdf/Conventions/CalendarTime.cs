using System.Globalization;

namespace Pipeline.NetCdf;

/// <summary>A time in any of the CF calendars, such as noon on February 30.</summary>
internal readonly record struct CalendarTime(int Year, int Month, int Day, TimeOnly Time)
{
    /// <summary>A number that orders times, whatever their calendars.</summary>
    public long Key => (((((Year * 13L) + Month) * 32) + Day) * TimeSpan.MicrosecondsPerDay) + (Time.Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>Whether the Gregorian calendar has its date.</summary>
    public bool IsGregorian => Year is >= 1 and <= 9999 && Day <= DateTime.DaysInMonth(Year, Month);

    public static CalendarTime FromKey(long key)
    {
        var (days, microseconds) = Math.DivRem(key, TimeSpan.MicrosecondsPerDay);
        return new((int)(days / 32 / 13), (int)(days / 32 % 13), (int)(days % 32), new(microseconds * TimeSpan.TicksPerMicrosecond));
    }

    /// <summary>The time as SQL writes a timestamp. Such strings sort as their times do.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Year:D4}-{Month:D2}-{Day:D2} {Time:HH:mm:ss.FFFFFF}");
}
