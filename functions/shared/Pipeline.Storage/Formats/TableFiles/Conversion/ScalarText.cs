using System.Globalization;
using System.Numerics;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Spells the numbers and times of binary formats as <see cref="CellCast"/> reads them.</summary>
internal static class ScalarText
{
    public const long NanosecondsPerMicrosecond = 1_000;
    public const long NanosecondsPerSecond = 1_000_000_000;
    public const long NanosecondsPerDay = NanosecondsPerSecond * TimeSpan.SecondsPerDay;

    // The Gregorian calendar repeats after 400 years.
    private const int DaysPerCycle = 146_097;

    public static string Print<T>(T number) where T : IFormattable => number.ToString(null, CultureInfo.InvariantCulture);

    public static string DecimalType(int precision, int scale) => precision > TextNumbers.DecimalDigits || scale < 0 || scale > precision
        ? "VARCHAR" : $"DECIMAL({SqlText.Number(precision)},{SqlText.Number(scale)})";

    public static string Decimal(BigInteger unscaled, int scale)
    {
        if (scale is <= 0 or > byte.MaxValue) return scale == 0 ? Print(unscaled) : $"{Print(unscaled)}e{SqlText.Number(-(long)scale)}";
        var digits = Print(BigInteger.Abs(unscaled)).PadLeft(scale + 1, '0');
        return $"{(unscaled.Sign < 0 ? "-" : "")}{digits[..^scale]}.{digits[^scale..]}";
    }

    public static string Date(long days)
    {
        var cycles = (long)Math.Floor(days / (double)DaysPerCycle);
        var date = DateOnly.FromDateTime(DateTime.UnixEpoch).AddDays((int)(days - (cycles * DaysPerCycle)));
        return string.Create(CultureInfo.InvariantCulture, $"{date.Year + (cycles * 400):D4}-{date.Month:D2}-{date.Day:D2}");
    }

    public static string Time(long nanoseconds)
    {
        var (seconds, fraction) = Math.DivRem(nanoseconds, NanosecondsPerSecond);
        return string.Create(CultureInfo.InvariantCulture, $"{seconds / 3600:D2}:{seconds / 60 % 60:D2}:{seconds % 60:D2}.{fraction:D9}");
    }

    /// <summary>The date of a time since 1970, and its nanoseconds since midnight.</summary>
    public static (string Date, long OfDay) SplitDay(Int128 nanoseconds)
    {
        var ofDay = (long)(((nanoseconds % NanosecondsPerDay) + NanosecondsPerDay) % NanosecondsPerDay);
        return (Date(checked((long)((nanoseconds - ofDay) / NanosecondsPerDay))), ofDay);
    }
}
