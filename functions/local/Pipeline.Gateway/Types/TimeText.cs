namespace Pipeline.Gateway;

/// <summary>Dates and times in PostgreSQL's text format, also beyond the years that .NET has.</summary>
internal static class TimeText
{
    /// <summary>The binary format counts from 2000, and Arrow from 1970.</summary>
    public const int EpochDays = 10_957;

    public const long EpochMicroseconds = EpochDays * Day;

    private const long Second = 1_000_000;
    private const long Day = 86_400 * Second;
    private const int DaysIn400Years = 146_097;
    private const int UnixDayNumber = 719_162;

    /// <summary>Writes days since 1970.</summary>
    public static void Date(MessageWriter to, long days)
    {
        if (Math.Abs(days) >= int.MaxValue) to.Text(days > 0 ? "infinity" : "-infinity");
        else if (WriteDay(to, days)) to.Text(" BC");
    }

    /// <summary>Writes microseconds since 1970, in a zone and with its offset if one is given.</summary>
    public static void Timestamp(MessageWriter to, long microseconds, SessionZone? zone)
    {
        if (microseconds is long.MaxValue or <= -long.MaxValue)
        {
            to.Text(microseconds > 0 ? "infinity" : "-infinity");
            return;
        }

        var offset = zone?.OffsetAt(microseconds) ?? 0;
        var (days, rest) = Math.DivRem(checked(microseconds + (offset * 60 * Second)), Day);
        var isBeforeChrist = WriteDay(to, rest < 0 ? days - 1 : days);
        Time(to.Byte(' '), rest < 0 ? rest + Day : rest);
        if (zone is not null) to.Text(Offset(offset));
        if (isBeforeChrist) to.Text(" BC");
    }

    /// <summary>Minutes east of UTC, as in <c>-05</c> or <c>+05:30</c>.</summary>
    public static string Offset(int minutes)
    {
        if (minutes == 0) return "+00";
        var hours = FormattableString.Invariant($"{(minutes < 0 ? '-' : '+')}{Math.Abs(minutes) / 60:D2}");
        return minutes % 60 == 0 ? hours : FormattableString.Invariant($"{hours}:{Math.Abs(minutes) % 60:D2}");
    }

    /// <summary>Writes microseconds that are not negative.</summary>
    public static void Time(MessageWriter to, long microseconds)
    {
        var (seconds, fraction) = Math.DivRem(microseconds, Second);
        to.Format(seconds / 3_600, "D2").Byte(':').Format(seconds / 60 % 60, "D2").Byte(':').Format(seconds % 60, "D2");
        if (fraction != 0) to.Byte('.');
        for (var unit = Second / 10; fraction != 0; fraction %= unit, unit /= 10) to.Byte((char)('0' + (fraction / unit)));
    }

    public static void Interval(MessageWriter to, int months, int days, long microseconds)
    {
        var (start, afterNegative) = (to.Length, false);
        foreach (var (count, unit) in new[] { (months / 12, " year"), (months % 12, " mon"), (days, " day") })
        {
            if (count != 0) Sign(count).Format(Math.Abs((long)count)).Text(unit).Text(count == 1 ? "" : "s");
        }

        if (microseconds != 0 || to.Length == start) Time(Sign(microseconds), Math.Abs(microseconds));

        MessageWriter Sign(long value)
        {
            to.Text(to.Length > start ? " " : "").Text(value < 0 ? "-" : afterNegative ? "+" : "");
            afterNegative = value < 0;
            return to;
        }
    }

    // The calendar repeats every 400 years. Returns whether the day is before the year 1.
    private static bool WriteDay(MessageWriter to, long days)
    {
        var (cycles, rest) = Math.DivRem(days, DaysIn400Years);
        var (yearInCycle, month, day) = DateOnly.FromDayNumber(UnixDayNumber + (int)rest);
        var year = yearInCycle + (400 * cycles);
        to.Format(year > 0 ? year : 1 - year, "D4").Byte('-').Format(month, "D2").Byte('-').Format(day, "D2");
        return year <= 0;
    }
}
