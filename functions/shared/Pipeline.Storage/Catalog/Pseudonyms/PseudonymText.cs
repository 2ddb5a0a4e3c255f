using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>How pseudonyms are written, and the one text that equal values have before they become pseudonyms.</summary>
internal static partial class PseudonymText
{
    /// <summary>What every pseudonym begins with.</summary>
    public const string Prefix = "psn";

    /// <summary>The bytes of a pseudonym.</summary>
    public const int Bytes = 16;

    /// <summary>Writes a pseudonym: <c>psn1-</c> and 32 hexadecimal digits.</summary>
    public static string Write(int generation, ReadOnlySpan<byte> bytes) => string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(generation)}{Convert.ToHexStringLower(bytes)}");

    /// <summary>What the pseudonyms of a generation of the key begin with.</summary>
    public static string PrefixOf(int generation) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{generation}-");

    /// <summary>Whether a text is a pseudonym.</summary>
    public static bool Is(string? text) => text is not null && Pattern().IsMatch(text);

    /// <summary>Whether a minimum or maximum in a log, which is truncated, is a pseudonym of an earlier generation.</summary>
    public static bool IsOutdatedBound(string? bound, int generation) =>
        bound is not null && Truncated().IsMatch(bound) && !bound.StartsWith(PrefixOf(generation), StringComparison.Ordinal);

    /// <summary>Reads a pseudonym.</summary>
    /// <returns>False where the text is none.</returns>
    public static bool TryRead(string text, out int generation, Span<byte> bytes)
    {
        generation = 0;
        if (!text.StartsWith(Prefix, StringComparison.Ordinal) || !Is(text)) return false;
        generation = int.Parse(text.AsSpan(Prefix.Length, text.IndexOf('-', StringComparison.Ordinal) - Prefix.Length), CultureInfo.InvariantCulture);
        return Convert.FromHexString(text.AsSpan(text.Length - (2 * Bytes)), bytes, out _, out _) == System.Buffers.OperationStatus.Done;
    }

    /// <summary>A text as it is, but for a UUID, which has lower-case digits.</summary>
    public static string OfText(string text) => text.Length == 36 && Guid.TryParseExact(text, "D", out var id) ? id.ToString() : text;

    /// <summary>A time: its date alone where it is midnight, as tables write dates either way.</summary>
    public static string OfTime(string text) => text.EndsWith(" 00:00:00", StringComparison.Ordinal) ? text[..^9] : text;

    /// <summary>A number without an exponent and without zeros that say nothing: 42 for <c>42.0</c> and <c>4.2e+01</c>.</summary>
    public static string OfNumber(string text)
    {
        if (Number().Match(text) is not { Success: true } match) return text; // Infinity, for one.
        var (whole, fraction) = (match.Groups[2].Value, match.Groups[3].Value);
        if (!int.TryParse(match.Groups[4].ValueSpan, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var exponent)) exponent = 0;
        if (Math.Abs(exponent) > 400) return text;
        var point = whole.Length + exponent;
        var digits = (whole + fraction).PadRight(Math.Max(point, 0), '0');
        if (point < 0) (digits, point) = (new string('0', -point) + digits, 0);
        var (before, after) = (digits[..point].TrimStart('0'), digits[point..].TrimEnd('0'));
        var number = (before.Length == 0 ? "0" : before) + (after.Length == 0 ? "" : $".{after}");
        return number == "0" ? number : match.Groups[1].Value + number;
    }

    [GeneratedRegex(@"^psn[1-9][0-9]{0,3}-[0-9a-f]{32}\z")]
    private static partial Regex Pattern();

    [GeneratedRegex("^psn[1-9][0-9]{0,3}-[0-9a-f]{20}")]
    private static partial Regex Truncated();

    [GeneratedRegex(@"^(-?)([0-9]+)(?:\.([0-9]*))?(?:[eE]([+-]?[0-9]{1,6}))?\z")]
    private static partial Regex Number();
}
