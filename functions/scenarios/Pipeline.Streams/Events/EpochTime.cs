using System.Buffers.Text;

namespace Pipeline.Streams;

/// <summary>Times that are numbers. Their magnitude tells their unit: a number of today's seconds is a thousandth of that of its milliseconds.</summary>
internal static class EpochTime
{
    // From 1653 to 2286 in each unit. In the next finer unit, the same numbers are times within 116 days of the start of 1970.
    private const long MostSeconds = 10_000_000_000;

    // So many digits has a time in seconds since 1973. Shorter texts are rather years or days.
    private const int LeastDigits = 9;

    /// <summary>Reads a number of any unit, also with a fraction.</summary>
    public static bool TryRead(ReadOnlySpan<byte> number, out long micros, out EpochUnit unit)
    {
        (micros, unit) = (0, EpochUnit.Milliseconds);
        // What most senders write is read without decimal numbers.
        if (Utf8Parser.TryParse(number, out long whole, out var read) && read == number.Length && whole is >= MostSeconds and < MostSeconds * 1_000)
        {
            micros = whole * 1_000;
            return true;
        }
        if (!Utf8Parser.TryParse(number, out decimal value, out read, number.IndexOfAny((byte)'e', (byte)'E') >= 0 ? 'E' : 'G') || read != number.Length)
            return false;
        (unit, value) = Math.Abs(value) switch
        {
            < MostSeconds => (EpochUnit.Seconds, value * 1_000_000),
            < MostSeconds * 1_000m => (EpochUnit.Milliseconds, value * 1_000),
            < MostSeconds * 1_000_000m => (EpochUnit.Microseconds, value),
            _ => (EpochUnit.Nanoseconds, value / 1_000),
        };
        if (Math.Abs(value) >= MostSeconds * 1_000_000m)
            return false;
        micros = (long)decimal.Floor(value);
        return true;
    }

    /// <summary>Reads a text that is such a number.</summary>
    public static bool TryReadText(ReadOnlySpan<byte> text, out long micros, out EpochUnit unit)
    {
        (micros, unit) = (0, EpochUnit.Seconds);
        var digits = text.StartsWith((byte)'-') ? text[1..] : text;
        return digits.Length >= LeastDigits && !digits[..LeastDigits].ContainsAnyExceptInRange((byte)'0', (byte)'9')
            && TryRead(text, out micros, out unit);
    }
}
