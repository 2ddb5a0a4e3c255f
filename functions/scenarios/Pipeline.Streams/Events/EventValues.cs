using System.Buffers.Text;

namespace Pipeline.Streams;

/// <summary>Reads values from text in UTF-8 without making anything.</summary>
internal static class EventValues
{
    private const long MicrosPerSecond = 1_000_000;
    private const int MaxDigits = 38;
    private const long SecondsPerDay = 86_400;

    /// <summary>A time as ISO 8601 writes it: <c>2026-01-31T12:30:00.123456Z</c>, also with a space for the T, without seconds or
    /// zone (then UTC), or a date alone. Digits beyond microseconds are cut off.</summary>
    public static bool TryTimestamp(ReadOnlySpan<byte> text, out long micros)
    {
        micros = 0;
        if (text.Length < 10 || !TryDate(text[..10], out var days))
            return false;
        micros = days * SecondsPerDay * MicrosPerSecond;
        if (text.Length == 10)
            return true;
        if (text.Length < 16 || text[10] is not ((byte)'T' or (byte)'t' or (byte)' ')
            || !TryPair(text, 11, 23, out var hours) || text[13] != ':' || !TryPair(text, 14, 59, out var minutes))
            return false;
        var at = 16;
        var seconds = 0;
        if (at < text.Length && text[at] == ':')
        {
            if (text.Length < 19 || !TryPair(text, 17, 59, out seconds))
                return false;
            at = 19;
        }
        micros += ((hours * 60L + minutes) * 60 + seconds) * MicrosPerSecond;
        return TryFraction(text, ref at, ref micros) && TryZone(text[at..], ref micros);
    }

    /// <summary>A day, <c>2026-01-31</c>, as days since 1970-01-01.</summary>
    public static bool TryDate(ReadOnlySpan<byte> text, out int days)
    {
        days = 0;
        if (text.Length != 10 || text[4] != '-' || text[7] != '-' || !TryPair(text, 0, 99, out var century) || !TryPair(text, 2, 99, out var year)
            || !TryPair(text, 5, 12, out var month) || !TryPair(text, 8, 31, out var day))
            return false;
        year += 100 * century;
        if (year < 1 || month < 1 || day < 1 || day > DateTime.DaysInMonth(year, month))
            return false;
        days = (int)(new DateTime(year, month, day, 0, 0, 0, DateTimeKind.Utc).Ticks / TimeSpan.TicksPerDay - DateTime.UnixEpoch.Ticks / TimeSpan.TicksPerDay);
        return true;
    }

    /// <summary>A whole number, also as 5.0 or 5e3.</summary>
    public static bool TryWhole(ReadOnlySpan<byte> text, out long whole)
    {
        if (Utf8Parser.TryParse(text, out whole, out var read) && read == text.Length)
            return true;
        var isWhole = TryScale(text, 0, out var number) && number >= long.MinValue && number <= long.MaxValue;
        whole = (long)number;
        return isWhole;
    }

    /// <summary>A DOUBLE, also NaN, Infinity and -Infinity. A number that is too large for it is none.</summary>
    public static bool TryDouble(ReadOnlySpan<byte> text, out double number)
    {
        if (!Utf8Parser.TryParse(text, out number, out var read) || read != text.Length)
            return false;
        // .NET's NaN has a sign, which DuckDB would print.
        if (double.IsNaN(number))
            number = double.CopySign(number, 1);
        return double.IsFinite(number) || char.IsAsciiLetter((char)text[^1]);
    }

    /// <summary>A decimal number as an integer of the column's last digit; false if a digit would be lost.</summary>
    public static bool TryDecimal(ReadOnlySpan<byte> text, EventColumnSchema column, out Int128 unscaled) =>
        TryScale(text, column.Scale, out unscaled) && Int128.Abs(unscaled) < Decimals.PowerOfTen(column.Precision);

    /// <summary>A number times a power of ten, if that is an integer of up to 38 digits.</summary>
    public static bool TryScale(ReadOnlySpan<byte> text, int scale, out Int128 scaled)
    {
        scaled = 0;
        long shift = scale;
        if (text.IndexOfAny((byte)'e', (byte)'E') is var mark and >= 0)
        {
            if (!Utf8Parser.TryParse(text[(mark + 1)..], out int exponent, out var read) || mark + 1 + read != text.Length)
                return false;
            shift += exponent;
            text = text[..mark];
        }

        var isNegative = text is [(byte)'-', ..];
        var (hasPoint, hasDigit, digits, zeros) = (false, false, 0, 0);
        foreach (var one in text is [(byte)'-' or (byte)'+', .. var rest] ? rest : text)
        {
            if (one == '.' && !hasPoint)
            {
                hasPoint = true;
                continue;
            }

            // Zeros are counted, and become digits only before another one.
            if ((uint)(one - '0') > 9 || (one != '0' && (digits += zeros + 1) > MaxDigits))
                return false;
            if (one != '0')
                scaled = (scaled * Decimals.PowerOfTen(zeros + 1)) + (one - '0');
            zeros = one == '0' && digits > 0 ? zeros + 1 : 0;
            shift -= hasPoint ? 1 : 0;
            hasDigit = true;
        }

        shift = digits == 0 ? 0 : shift + zeros;
        if (!hasDigit || shift < 0 || digits + shift > MaxDigits)
            return false;
        scaled *= isNegative ? -Decimals.PowerOfTen((int)shift) : Decimals.PowerOfTen((int)shift);
        return true;
    }

    private static bool TryFraction(ReadOnlySpan<byte> text, ref int at, ref long micros)
    {
        if (at >= text.Length || text[at] is not ((byte)'.' or (byte)','))
            return true;
        var start = ++at;
        var unit = MicrosPerSecond / 10;
        for (; at < text.Length && (uint)(text[at] - '0') <= 9; at++, unit /= 10)
            micros += (text[at] - '0') * unit;
        return at > start;
    }

    private static bool TryZone(ReadOnlySpan<byte> zone, ref long micros)
    {
        if (zone.IsEmpty || (zone.Length == 1 && zone[0] is (byte)'Z' or (byte)'z'))
            return true;
        if (zone[0] is not ((byte)'+' or (byte)'-') || zone.Length is not (3 or 5 or 6) || !TryPair(zone, 1, 23, out var hours))
            return false;
        var minutes = 0;
        if (zone.Length > 3 && (!TryPair(zone, zone.Length - 2, 59, out minutes) || (zone.Length == 6 && zone[3] != ':')))
            return false;
        var offset = (hours * 60L + minutes) * 60 * MicrosPerSecond;
        micros += zone[0] == '-' ? offset : -offset;
        return true;
    }

    private static bool TryPair(ReadOnlySpan<byte> text, int at, int max, out int value)
    {
        uint tens = (uint)(text[at] - '0'), ones = (uint)(text[at + 1] - '0');
        value = (int)(tens * 10 + ones);
        return tens <= 9 && ones <= 9 && value <= max;
    }
}
