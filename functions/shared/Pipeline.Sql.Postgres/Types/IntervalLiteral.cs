using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Sql.Postgres;

/// <summary>A constant interval, read as PostgreSQL does: a fraction of a unit goes to the smaller units.</summary>
internal readonly partial record struct IntervalLiteral(int Months, int Days, long Microseconds)
{
    public const long Second = 1_000_000;
    public const long Minute = 60 * Second;
    public const long Hour = 60 * Minute;
    public const long Day = 24 * Hour;

    private static readonly string[] s_isoUnits = ["year", "month", "week", "day", "hour", "minute", "second"];

    public static IntervalLiteral Parse(string text)
    {
        try
        {
            var sum = default(IntervalLiteral);
            var units = new HashSet<string>();
            foreach (var (count, unit) in Quantities(text.Trim().ToLowerInvariant()))
                sum = units.Add(unit) ? sum.Add(count, unit) : throw new FormatException();
            return units.Count > 0 ? sum : throw new FormatException();
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw Errors.InvalidLiteral(SqlType.Interval, text, "1 month 2 days 03:00:00");
        }
    }

    public Value ToValue()
    {
        (long Count, string Unit)[] parts = [(Months, "months"), (Days, "days"), (Microseconds, "microseconds")];
        var text = parts.Where(part => part.Count != 0).Select(part => $"{part.Count} {part.Unit}").DefaultIfEmpty("0 days");
        return Value.Literal(string.Join(' ', text), SqlType.Interval);
    }

    private static IEnumerable<(decimal Count, string Unit)> Quantities(string text)
    {
        if (Iso().Match(text) is { Success: true } iso)
        {
            foreach (var (group, unit) in iso.Groups.Values.Skip(1).Zip(s_isoUnits).Where(part => part.First.Success))
                yield return (Number(group.Value), unit);
            yield break;
        }

        var direction = text.EndsWith(" ago", StringComparison.Ordinal) ? -1 : 1;
        text = (direction < 0 ? text[..^" ago".Length] : text).TrimStart('@').Trim();
        for (var at = 0; at < text.Length;)
        {
            var part = Quantity().Match(text, at);
            at += part.Success ? part.Length : throw new FormatException();
            var sign = part.Groups["sign"].Value == "-" ? -direction : direction;
            if (part.Groups["count"].Success)
            {
                // A number without a unit is days before a time, and seconds at the end.
                var implied = at < text.Length ? "day" : "second";
                var unit = part.Groups["unit"].Success ? TimeUnits.Normalize(part.Groups["unit"].Value) : implied;
                yield return (sign * Number(part.Groups["count"].Value), unit);
                continue;
            }

            foreach (var unit in s_isoUnits[^3..]) yield return (sign * Number($"0{part.Groups[unit].Value}"), unit);
        }
    }

    private static decimal Number(string text) => decimal.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);

    private IntervalLiteral Add(decimal count, string unit) => unit switch
    {
        "millennium" => AddMonths(Math.Round(count * 12_000)),
        "century" => AddMonths(Math.Round(count * 1_200)),
        "decade" => AddMonths(Math.Round(count * 120)),
        "year" => AddMonths(Math.Round(count * 12)),
        "month" => AddMonths(count),
        "week" => AddDays(count * 7),
        "day" => AddDays(count),
        "hour" => AddMicroseconds(count * Hour),
        "minute" => AddMicroseconds(count * Minute),
        "second" => AddMicroseconds(count * Second),
        "millisecond" => AddMicroseconds(count * 1_000),
        "microsecond" => AddMicroseconds(count),
        _ => throw new FormatException(),
    };

    private IntervalLiteral AddMonths(decimal count) => (this with { Months = checked(Months + (int)count) }).AddDays(count % 1 * 30);

    private IntervalLiteral AddDays(decimal count) => (this with { Days = checked(Days + (int)count) }).AddMicroseconds(count % 1 * Day);

    private IntervalLiteral AddMicroseconds(decimal count) => this with { Microseconds = checked(Microseconds + (long)Math.Round(count)) };

    [GeneratedRegex(
        @"^p(?:([-.0-9]+)y)?(?:([-.0-9]+)m)?(?:([-.0-9]+)w)?(?:([-.0-9]+)d)?(?:t(?:([-.0-9]+)h)?(?:([-.0-9]+)m)?(?:([-.0-9]+)s)?)?\z")]
    private static partial Regex Iso();

    [GeneratedRegex("""
        \G(?<sign>[+-]?)[ ]?
        (?: (?<hour>[0-9]+) : (?<minute>[0-5]?[0-9]) (?: :(?<second>[0-5]?[0-9](?:\.[0-9]+)?) )? (?=\s|\z)
          | (?<count>(?>[0-9]+\.?[0-9]*|\.[0-9]+)) (?: \s*(?<unit>[a-z]+) | (?=\s+[+-]?[0-9]+:) | \z ) ) [\s,]*
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Quantity();
}
