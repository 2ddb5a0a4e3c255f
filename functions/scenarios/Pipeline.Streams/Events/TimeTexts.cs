using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Streams;

/// <summary>Times as texts that are not ISO 8601 and yet leave no doubt: with the name of the month, of the zone, or one digit for the hour. For others, a stream's
/// event time has a format.</summary>
internal static partial class TimeTexts
{
    private const int Longest = 64;

    private static readonly string[] s_formats =
        ["d-MMM-yyyy H:m:s.FFFFFFF", "d MMM yyyy H:m:s.FFFFFFF", "ddd, d MMM yyyy H:m:s", "MMM d yyyy H:m:s.FFFFFFF", "MMM d, yyyy H:m:s.FFFFFFF", "ddd MMM d H:m:s yyyy", "d/MMM/yyyy:H:m:s"];

    /// <summary>Reads one; without a zone it is UTC.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out long micros)
    {
        micros = 0;
        if (text.Length > Longest)
            return false;
        var plain = OneDigit().Replace(ZoneName().Replace(Encoding.UTF8.GetString(text).Trim(), ""), "${before}0${hour}");
        var zoned = SpaceBeforeZone().Replace(plain, "");
        if (EventValues.TryTimestamp(Encoding.UTF8.GetBytes(zoned), out micros))
            return true;
        var offset = Offset().Match(zoned);
        if (!DateTime.TryParseExact(zoned[..^offset.Length], s_formats, CultureInfo.InvariantCulture, DateTimeStyles.AllowWhiteSpaces, out var time)
            || !EventValues.TryTimestamp(Encoding.UTF8.GetBytes($"{time:yyyy-MM-dd'T'HH:mm:ss.ffffff}{offset.Value}"), out micros))
            return false;
        return true;
    }

    [GeneratedRegex(@"\s*(\[[A-Za-z/_+-]+\]|UTC|GMT)$", RegexOptions.CultureInvariant | RegexOptions.IgnoreCase)]
    private static partial Regex ZoneName();

    [GeneratedRegex(@"^(?<before>\d{4}-\d\d-\d\d[T ])(?<hour>\d:)", RegexOptions.CultureInvariant)]
    private static partial Regex OneDigit();

    [GeneratedRegex(@"\s+(?=[+-]\d\d:?(\d\d)?$)", RegexOptions.CultureInvariant)]
    private static partial Regex SpaceBeforeZone();

    [GeneratedRegex(@"(?<=:\d\d?(\.\d+)?)[+-]\d\d:?(\d\d)?$", RegexOptions.CultureInvariant)]
    private static partial Regex Offset();
}
