using System.Buffers;
using System.Globalization;
using System.Text;

namespace Pipeline.Storage;

/// <summary>Reads values as people and programs write them.</summary>
internal static class TextValues
{
    /// <summary>The first of the hundred years that a two-digit year can mean.</summary>
    public const int FirstShortYear = 1950;

    // The words that stand for no value in a column of numbers or dates.
    private static readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> s_nullMarkers =
        new HashSet<string>(["NA", "N/A", "#N/A", "null", "none", "nan", "-", "--", "?"], StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();

    private static readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> s_totals = new HashSet<string>(
    [
        "total", "totals", "grand total", "sum", "summe", "gesamt", "gesamtsumme", "insgesamt", "somme", "totale", "suma", "totaal",
        "итого", "合計", "总计", "subtotal", "sub-total", "zwischensumme", "sous-total", "subtotale", "subtotaal", "小計", "小计",
        "ergebnis", "gesamtergebnis", "итог", "集計", "汇总",
    ], StringComparer.OrdinalIgnoreCase).GetAlternateLookup<ReadOnlySpan<char>>();

    // With other letters among its words, the search would not be vectorised.
    private static readonly SearchValues<string> s_asciiTotals =
        SearchValues.Create([.. s_totals.Set.Where(word => Ascii.IsValid(word))], StringComparison.OrdinalIgnoreCase);

    private static readonly string[] s_months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

    /// <summary>Whether a column of numbers or dates has no value here. In a column of texts these are words like others.</summary>
    public static bool IsNothing(ReadOnlySpan<char> value) =>
        value.IsEmpty || (value.Length <= 4 && !char.IsAsciiDigit(value[0]) && s_nullMarkers.Contains(value));

    /// <summary>Whether a row that begins so may be the total of those above it.</summary>
    public static bool IsTotal(ReadOnlySpan<char> value) => value.Length < 20 && s_totals.Contains(value.TrimEnd(':'));

    /// <summary>False if a long text has no word for a total.</summary>
    public static bool MayHaveTotal(ReadOnlySpan<char> text) => !Ascii.IsValid(text) || text.ContainsAny(s_asciiTotals);

    /// <summary>Whether a value may label a subtotal. Excel writes "north Total", and in some languages "Total north".</summary>
    public static bool IsSubtotal(ReadOnlySpan<char> value) => IsTotal(value)
        || (value.IndexOf(' ') is > 0 and var space && (IsTotal(value[..space]) || IsTotal(value[(value.LastIndexOf(' ') + 1)..])));

    /// <summary>Reads <c>true</c> or <c>false</c>.</summary>
    public static bool TryTruth(ReadOnlySpan<char> value, out bool truth)
    {
        truth = value.Equals("true", StringComparison.OrdinalIgnoreCase);
        return truth || value.Equals("false", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Whether a value is a number or a day, in any of the usual spellings.</summary>
    public static bool IsValue(string value) =>
        IsNumber(value) || TryMoment(value, DateOrder.Dmy, out _, out _, out _) || TryMoment(value, DateOrder.Mdy, out _, out _, out _);

    /// <summary>Whether a value is a number with either decimal mark.</summary>
    public static bool IsNumber(string value) => TryNumber(value, DecimalMark.Point, out _) || TryNumber(value, DecimalMark.Comma, out _);

    /// <summary>Reads a number approximately. What has leading zeros is none, but an article or a postcode.</summary>
    public static bool TryNumber(ReadOnlySpan<char> value, DecimalMark mark, out double number)
    {
        Span<char> plain = stackalloc char[TextNumbers.MaxLength + 1];
        var isNumber = TextNumbers.TryRead(value, mark, plain, out var numeral) && !numeral.HasLeadingZero;
        number = isNumber ? TextNumbers.ToDouble(plain[..numeral.Length]) : 0;
        return isNumber;
    }

    /// <summary>Whether a value is a date such as 01.02.2026, which has the day first unless the user says otherwise.</summary>
    public static bool IsDottedDate(ReadOnlySpan<char> value) => AsTyped(value) is [_, '.', ..] or [_, _, '.', ..];

    /// <summary>The digits of the fraction of a second in a timestamp, without trailing zeros.</summary>
    public static ReadOnlySpan<char> SecondFraction(ReadOnlySpan<char> value)
    {
        value = AsTyped(value);
        var colon = value.IndexOf(':');
        if (colon < 0 || value[colon..] is not [_, _, _, ':', _, _, '.' or ',', .. var rest]) return default;
        return (rest.IndexOfAnyExceptInRange('0', '9') is var end and >= 0 ? rest[..end] : rest).TrimEnd('0');
    }

    /// <summary>Reads a day, perhaps with a time and its offset from UTC.</summary>
    /// <param name="value">The text.</param>
    /// <param name="order">What comes first where it is written in numbers and does not begin with the year.</param>
    /// <param name="time">The moment.</param>
    /// <param name="hasTime">Whether there is more than a day.</param>
    /// <param name="offset">The offset; null where there is none.</param>
    public static bool TryMoment(ReadOnlySpan<char> value, DateOrder order, out DateTime time, out bool hasTime, out TimeSpan? offset)
    {
        (time, hasTime, offset) = (default, false, null);
        var text = AsTyped(value);
        if (!TryDay(ref text, order, out var day)) return false;
        if (text.IsEmpty)
        {
            time = day;
            return true;
        }

        if (text[0] is not ('T' or 't' or ' ')) return false;
        text = text[1..].TrimStart();
        hasTime = true;
        if (!TryTime(ref text, out var ofDay)) return false;
        time = day + ofDay;
        if (text.IsEmpty) return true;
        if (text is "Z" or "z" or " UTC" or " GMT")
        {
            offset = TimeSpan.Zero;
            return true;
        }

        Skip(ref text, ' ');
        if (text is not ['+' or '-' or '\u2212', _, _, ..]) return false;
        var sign = text[0] == '+' ? 1 : -1;
        var hourDigits = text[1..3];
        text = text[3..];
        if (!TryDigits(ref hourDigits, 2, 2, out var hours) || hours > 15) return false;
        Skip(ref text, ':');
        var minutes = 0;
        if (!text.IsEmpty && (!TryDigits(ref text, 2, 2, out minutes) || !text.IsEmpty || minutes > 59)) return false;
        offset = sign * new TimeSpan(hours, minutes, 0);
        // In UTC it must still lie within the years 1 to 9999.
        return (ulong)(time.Ticks - offset.Value.Ticks) <= (ulong)DateTime.MaxValue.Ticks;
    }

    /// <summary>Whether a value is a date with a two-digit year, whose century is a guess.</summary>
    public static bool HasShortYear(ReadOnlySpan<char> value)
    {
        value = AsTyped(value);
        var rest = value;
        if (!TryDay(ref rest, DateOrder.Dmy, out _))
        {
            rest = value;
            if (!TryDay(ref rest, DateOrder.Mdy, out _)) return false;
        }

        // Only a year has more than two digits.
        var digits = 0;
        foreach (var c in value[..^rest.Length])
        {
            digits = char.IsAsciiDigit(c) ? digits + 1 : 0;
            if (digits > 2) return false;
        }

        return true;
    }

    /// <summary>A value in ASCII. Chinese and Japanese keyboards write wide digits, word processors set a minus as in print, and SAP puts
    /// it behind the number.</summary>
    public static ReadOnlySpan<char> AsTyped(ReadOnlySpan<char> value)
    {
        if (value.IsEmpty || (value[0] != '\u2212' && value[^1] != '-' && !value.ContainsAnyInRange('\uFF01', '\uFF5E'))) return value;
        var typed = new char[value.Length];
        for (var i = 0; i < typed.Length; i++) typed[i] = value[i] is >= '\uFF01' and <= '\uFF5E' ? (char)(value[i] - 0xFEE0) : value[i] == '\u2212' ? '-' : value[i];
        return typed is [>= '0' and <= '9', .., '-'] ? $"-{typed.AsSpan()[..^1]}" : typed;
    }

    private static bool TryDay(ref ReadOnlySpan<char> text, DateOrder order, out DateTime day)
    {
        day = default;
        int year, month, dayOfMonth;
        if (!text.IsEmpty && char.IsAsciiLetter(text[0]))
        {
            // January 3, 2026
            if (!TryMonth(ref text, out month) || !Skip(ref text, ' ') || !TryDigits(ref text, 1, 2, out dayOfMonth)) return false;
            Skip(ref text, ',');
            return Skip(ref text, ' ') && TryDigits(ref text, 4, 4, out year) && TryMake(year, month, dayOfMonth, out day);
        }

        var digits = text.Length;
        if (!TryDigits(ref text, 1, 4, out var first) || text.IsEmpty) return false;
        digits -= text.Length;
        var separator = text[0];
        if (separator is not ('-' or '/' or '.' or ' ')) return false;
        text = text[1..];
        if (digits == 4)
            return separator != ' ' && TryDigits(ref text, 1, 2, out month) && Skip(ref text, separator) && TryDigits(ref text, 1, 2, out dayOfMonth) && TryMake(first, month, dayOfMonth, out day);
        if (digits > 2) return false;
        if (!text.IsEmpty && char.IsAsciiLetter(text[0]))
            return TryMonth(ref text, out month) && Skip(ref text, separator) && TryYear(ref text, digits: 2, out year) && TryMake(year, month, first, out day);
        var before = text.Length;
        if (separator == ' ' || !TryDigits(ref text, 1, 2, out var second)) return false;
        // 1.2.26 is rather a version.
        if (!Skip(ref text, separator) || !TryYear(ref text, separator == '.' && (digits < 2 || before - text.Length < 3) ? 4 : 2, out year)) return false;
        return order == DateOrder.Mdy ? TryMake(year, first, second, out day) : TryMake(year, second, first, out day);
    }

    private static bool TryTime(ref ReadOnlySpan<char> text, out TimeSpan time)
    {
        time = default;
        if (!TryDigits(ref text, 1, 2, out var hours) || !Skip(ref text, ':') || !TryDigits(ref text, 2, 2, out var minutes)) return false;
        var (seconds, ticks) = (0, 0L);
        if (Skip(ref text, ':'))
        {
            if (!TryDigits(ref text, 2, 2, out seconds)) return false;
            if (!text.IsEmpty && text[0] is '.' or ',')
            {
                text = text[1..];
                var unit = TimeSpan.TicksPerSecond;
                var any = false;
                for (; !text.IsEmpty && char.IsAsciiDigit(text[0]); text = text[1..], any = true)
                {
                    unit /= 10;
                    ticks += (text[0] - '0') * unit;
                }

                if (!any) return false;
            }
        }

        var half = text.TrimStart();
        if (half.Length >= 2 && half[1] is 'M' or 'm' && half[0] is 'A' or 'a' or 'P' or 'p')
        {
            if (hours is < 1 or > 12) return false;
            hours = (hours % 12) + (half[0] is 'P' or 'p' ? 12 : 0);
            text = half[2..];
        }

        if (hours > 23 || minutes > 59 || seconds > 59) return false;
        time = new TimeSpan(hours, minutes, seconds) + TimeSpan.FromTicks(ticks);
        return true;
    }

    private static bool TryMonth(ref ReadOnlySpan<char> text, out int month)
    {
        month = 0;
        var length = 0;
        while (length < text.Length && char.IsAsciiLetter(text[length])) length++;
        if (length < 3) return false;
        for (var i = 0; i < s_months.Length; i++)
        {
            var name = CultureInfo.InvariantCulture.DateTimeFormat.GetMonthName(i + 1);
            if (!text[..length].Equals(s_months[i], StringComparison.OrdinalIgnoreCase) && !text[..length].Equals(name, StringComparison.OrdinalIgnoreCase)) continue;
            month = i + 1;
            text = text[length..];
            return true;
        }

        return false;
    }

    private static bool TryYear(ref ReadOnlySpan<char> text, int digits, out int year)
    {
        var length = text.Length;
        if (!TryDigits(ref text, digits, 4, out year) || length - text.Length == 3) return false;
        // As spreadsheets have it.
        if (length - text.Length == 2) year += year < FirstShortYear % 100 ? 2000 : 1900;
        return true;
    }

    private static bool TryMake(int year, int month, int day, out DateTime made)
    {
        var isDay = year >= 1 && month is >= 1 and <= 12 && day >= 1 && day <= DateTime.DaysInMonth(year, month);
        made = isDay ? new DateTime(year, month, day) : default;
        return isDay;
    }

    private static bool Skip(ref ReadOnlySpan<char> text, char c)
    {
        if (text.IsEmpty || text[0] != c) return false;
        text = text[1..];
        return true;
    }

    private static bool TryDigits(ref ReadOnlySpan<char> text, int least, int most, out int number)
    {
        var length = number = 0;
        for (; length < text.Length && char.IsAsciiDigit(text[length]); length++)
        {
            if (length == most) return false;
            number = (number * 10) + (text[length] - '0');
        }

        text = text[length..];
        return length >= least;
    }
}
