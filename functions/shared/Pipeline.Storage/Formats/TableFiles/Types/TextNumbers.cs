using System.Globalization;

namespace Pipeline.Storage;

/// <summary>How a number was written.</summary>
/// <param name="Length">The characters of its plain spelling: with a point, and without a plus sign, leading zeros or groups.</param>
/// <param name="Digits">The digits before its fraction, without leading zeros.</param>
/// <param name="Decimals">The digits of its fraction.</param>
/// <param name="HasFraction">Whether it has a decimal mark.</param>
/// <param name="HasExponent">Whether it has an exponent.</param>
/// <param name="HasPlus">Whether it starts with a plus sign.</param>
/// <param name="HasLeadingZero">Whether it starts with a zero that says nothing of its value, as postcodes do.</param>
internal readonly record struct Numeral(
    int Length, int Digits, int Decimals, bool HasFraction, bool HasExponent, bool HasPlus, bool HasLeadingZero)
{
    /// <summary>Whether it is written as an integer.</summary>
    public bool IsInteger => !HasFraction && !HasExponent;
}

/// <summary>How well a binary floating-point number holds a decimal one.</summary>
internal enum FloatFit
{
    /// <summary>It is printed with the same digits.</summary>
    Exact,

    /// <summary>The text is such a number with more digits than it needs, as <c>%.17g</c> prints it.</summary>
    Printed,

    /// <summary>Digits are lost.</summary>
    Rounded,
}

/// <summary>Reads numbers as people and programs write them, without converting them to a binary type.</summary>
internal static class TextNumbers
{
    /// <summary>Longer strings are no numbers. A buffer for a plain spelling has one character more.</summary>
    public const int MaxLength = 60;

    /// <summary>A DOUBLE holds any number with so many digits.</summary>
    public const int DoubleDigits = 15;

    /// <summary>The precision of the widest DECIMAL.</summary>
    public const int DecimalDigits = 38;

    /// <summary>Reads a number, which may have separators between groups of three digits.</summary>
    /// <param name="value">The string, without spaces around it.</param>
    /// <param name="mark">The decimal mark.</param>
    /// <param name="plain">Takes the plain spelling.</param>
    /// <param name="numeral">How it was written.</param>
    public static bool TryRead(ReadOnlySpan<char> value, DecimalMark mark, Span<char> plain, out Numeral numeral)
    {
        numeral = default;
        var rest = TextValues.AsTyped(value);
        if (rest.Length is 0 or > MaxLength) return false;
        var length = 0;
        var hasPlus = rest[0] == '+';
        if (rest[0] == '-') plain[length++] = '-';
        if (rest[0] is '+' or '-') rest = rest[1..];

        var point = mark == DecimalMark.Comma ? ',' : '.';
        var end = rest.IndexOfAny(point, 'e', 'E');
        var integer = end < 0 ? rest : rest[..end];
        rest = rest[integer.Length..];
        if (!IsGrouped(integer)) return false;
        var start = length;
        foreach (var c in integer.TrimStart('0'))
        {
            if (char.IsAsciiDigit(c)) plain[length++] = c;
        }

        var digits = length - start;
        if (digits == 0) plain[length++] = '0';
        var hasFraction = !rest.IsEmpty && rest[0] == point;
        var fraction = hasFraction ? LeadingDigits(rest[1..]) : default;
        if (integer.IsEmpty && fraction.IsEmpty) return false;
        if (hasFraction) rest = rest[(1 + fraction.Length)..];
        if (!rest.IsEmpty && !IsExponent(rest)) return false;
        if (!fraction.IsEmpty) plain[length++] = '.';
        fraction.CopyTo(plain[length..]);
        rest.CopyTo(plain[(length + fraction.Length)..]);
        length += fraction.Length + rest.Length;
        numeral = new Numeral(length, digits, fraction.Length, hasFraction, !rest.IsEmpty, hasPlus, integer is ['0', _, ..]);
        return rest.IsEmpty || double.IsFinite(ToDouble(plain[..length]));
    }

    /// <summary>The nearest DOUBLE to a plain spelling.</summary>
    public static double ToDouble(ReadOnlySpan<char> plain) => double.Parse(plain, NumberStyles.Float, CultureInfo.InvariantCulture);

    /// <summary>Whether a word stands for positive or negative infinity.</summary>
    public static bool IsInfinity(ReadOnlySpan<char> value)
    {
        var word = value is ['+' or '-', .. var rest] ? rest : value;
        return word.Equals("inf", StringComparison.OrdinalIgnoreCase) || word.Equals("infinity", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Whether a word stands for "not a number".</summary>
    public static bool IsNaN(ReadOnlySpan<char> value) => value.TrimStart('-').Equals("nan", StringComparison.OrdinalIgnoreCase);

    /// <summary>How well a DOUBLE holds a plain spelling.</summary>
    public static FloatFit FitOf(ReadOnlySpan<char> plain)
    {
        if (plain.Length <= DoubleDigits && !plain.ContainsAny('e', 'E')) return FloatFit.Exact;
        var number = ToDouble(plain);
        Span<char> buffer = stackalloc char[MaxLength + 1];
        var digits = Significand(plain, buffer, out _);
        if (IsPrintedAs(number, "R", digits)) return FloatFit.Exact;
        // An integer such as 2^63 is an identifier rather than a printed DOUBLE.
        var isPrinted = plain.ContainsAny('.', 'e', 'E') && IsPrintedAs(number, $"E{digits.Length - 1}", digits);
        return isPrinted ? FloatFit.Printed : FloatFit.Rounded;
    }

    /// <summary>The digits that a DECIMAL needs for a plain spelling, before and after the point.</summary>
    public static (int Digits, int Decimals) PrecisionOf(ReadOnlySpan<char> plain)
    {
        var count = Significand(plain, stackalloc char[MaxLength + 1], out var point).Length;
        return (Math.Max(0, point), Math.Max(0, count - point));
    }

    /// <summary>A plain spelling without its exponent, so that it need not pass through a DOUBLE.</summary>
    public static string WithoutExponent(ReadOnlySpan<char> plain)
    {
        var digits = Significand(plain, stackalloc char[MaxLength + 1], out var point).ToString();
        var sign = plain[0] == '-' ? "-" : "";
        if (digits.Length == 0) return "0";
        if (point >= digits.Length) return sign + digits.PadRight(point, '0');
        return point > 0 ? $"{sign}{digits[..point]}.{digits[point..]}" : $"{sign}0.{new string('0', -point)}{digits}";
    }

    private static bool IsPrintedAs(double number, string format, ReadOnlySpan<char> digits)
    {
        Span<char> printed = stackalloc char[MaxLength * 2];
        return number.TryFormat(printed, out var length, format, CultureInfo.InvariantCulture)
            && Significand(printed[..length], stackalloc char[MaxLength * 2], out _).SequenceEqual(digits);
    }

    // The digits without leading and trailing zeros. The number is 0.DIGITS times 10 to the power of point.
    private static ReadOnlySpan<char> Significand(scoped ReadOnlySpan<char> plain, Span<char> buffer, out int point)
    {
        var exponentAt = plain.IndexOfAny('e', 'E');
        var mantissa = (exponentAt < 0 ? plain : plain[..exponentAt]).TrimStart('-');
        var length = 0;
        foreach (var c in mantissa)
        {
            if (c != '.') buffer[length++] = c;
        }

        var digits = buffer[..length].TrimStart('0');
        point = (mantissa.IndexOf('.') is var at and >= 0 ? at : length) - (length - digits.Length);
        if (exponentAt >= 0) point += int.Parse(plain[(exponentAt + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
        if (digits.IsEmpty) point = 0;
        return digits.TrimEnd('0');
    }

    // Digits alone, or groups of three with the same separator.
    private static bool IsGrouped(ReadOnlySpan<char> integer)
    {
        var first = LeadingDigits(integer).Length;
        if (first == integer.Length) return true;
        var separator = integer[first];
        if (first is 0 or > 3 || integer[0] == '0' || (integer.Length - first) % 4 != 0) return false;
        if (separator is not ('.' or ',' or ' ' or '\'' or '\u00A0' or '\u202F' or '\u2019')) return false;
        for (var at = first; at < integer.Length; at += 4)
        {
            if (integer[at] != separator || LeadingDigits(integer.Slice(at + 1, 3)).Length < 3) return false;
        }

        return true;
    }

    private static bool IsExponent(ReadOnlySpan<char> text)
    {
        var digits = text is [_, '+' or '-', ..] ? text[2..] : text[1..];
        return text[0] is 'e' or 'E' && digits.Length is > 0 and <= 3 && LeadingDigits(digits).Length == digits.Length;
    }

    private static ReadOnlySpan<char> LeadingDigits(ReadOnlySpan<char> text) =>
        text.IndexOfAnyExceptInRange('0', '9') is var end and >= 0 ? text[..end] : text;
}
