using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Sql.Postgres;

/// <summary>Reads dates and times in the forms that have one meaning: the year first, or the month by its name.</summary>
internal static partial class TimeLiterals
{
    private const string Months = "january february march april may june july august september october november december";

    public static Value Read(string text, SqlType type, Zone zone)
    {
        if (Special(text.ToLowerInvariant(), type, zone) is { } special) return special;
        var match = DateAndTime().Match(text);
        if (!match.Groups[type.Kind == Kind.Time ? "hour" : "year"].Success) throw Invalid(text, type);
        var time = TimeOf(match) ?? throw Invalid(text, type);
        var ownZone = ZoneOf(match);
        if (type.Kind == Kind.Time) return Value.Literal(time, type);
        var date = DateOf(match) ?? throw Invalid(text, type);
        if (type.Kind == Kind.Date) return Value.Literal(date, type);
        var local = $"{date} {time}";
        if (type.Kind == Kind.Timestamp) return Value.Literal(local, type);
        zone = ownZone ?? zone;
        if (zone is not FixedZone { Offset: var offset } || offset % 60 != 0)
            return new Value(zone.ToInstant($"TIMESTAMP '{local}'"), type);
        var minutes = Math.Abs(offset) / 60;
        return Value.Literal($"{local}{(offset < 0 ? '-' : '+')}{minutes / 60:D2}:{minutes % 60:D2}", type);
    }

    private static Value? Special(string word, SqlType type, Zone zone)
    {
        var now = zone.ToLocal("now()");
        if (word == "now") return Value.Cast(type.Kind == Kind.TimestampTz ? "now()" : now, type);
        if (type.Kind == Kind.Time) return null;
        if (word is "infinity" or "-infinity" or "epoch") return Value.Literal(word, type);
        if (Array.IndexOf(["yesterday", "today", "tomorrow"], word) is not (>= 0 and var index)) return null;
        var midnight = $"CAST(CAST({now} AS DATE) + {index - 1} AS TIMESTAMP)";
        return Value.Cast(type.Kind == Kind.TimestampTz ? zone.ToInstant(midnight) : midnight, type);
    }

    private static string? DateOf(Match match)
    {
        var name = match.Groups["name"].Value.ToLowerInvariant();
        var month = name.Length == 0 ? Number(match, "month")
            : Array.FindIndex(Months.Split(' '), full => full == name || full[..3] == name) + 1;
        if (month == 0 || Number(match, "year") == 0) return null;
        return $"{match.Groups["year"].Value}-{month:D2}-{Number(match, "day"):D2}{(match.Groups["bc"].Success ? " (BC)" : "")}";
    }

    private static string? TimeOf(Match match)
    {
        var hour = Number(match, "hour");
        if (match.Groups["half"] is { Success: true } half)
        {
            if (hour > 12) return null;
            hour = (hour % 12) + (half.Value is "p" or "P" ? 12 : 0);
        }

        return $"{hour:D2}:{Number(match, "minute"):D2}:{Number(match, "second"):D2}{match.Groups["fraction"].Value}";
    }

    private static Zone? ZoneOf(Match match)
    {
        if (match.Groups["sign"].Success) return new FixedZone(Zone.Seconds(match));
        return match.Groups["zone"].Success ? Zone.Parse(match.Groups["zone"].Value) : null;
    }

    private static int Number(Match match, string group) => int.Parse($"0{match.Groups[group].Value}", CultureInfo.InvariantCulture);

    private static SqlException Invalid(string text, SqlType type) => Errors.InvalidLiteral(type, text, type.Kind switch
    {
        Kind.Date => "2024-01-31",
        Kind.Time => "13:45:00.123456",
        _ => "2024-01-31 13:45:00.123456",
    });

    [GeneratedRegex("""
        ^(?: (?<year>[0-9]{4,6}) (?<mark>[-/.]) (?<month>[0-9]{1,2}) \k<mark> (?<day>[0-9]{1,2})
           | (?<year>[0-9]{4}) (?<month>[0-9]{2}) (?<day>[0-9]{2})
           | (?<name>[a-z]{3,9}) [ ] (?<day>[0-9]{1,2}) ,?[ ] (?<year>[0-9]{4})
           | (?<day>[0-9]{1,2}) [ -] (?<name>[a-z]{3,9}) [ -] (?<year>[0-9]{4}) )?
        (?<bc>[ ]\(bc\))?
        (?: (?:^|[ ]{1,4}|T) (?<hour>[0-9]{1,2}) : (?<minute>[0-9]{1,2}) (?: :(?<second>[0-9]{1,2}) (?:(?<fraction>\.[0-9]{1,6})0*)? )?
            (?:[ ]?(?<half>[ap])m)? )?
        (?: [ ]? (?<sign>[+-]) (?<hours>0[0-9]|1[0-5]|[0-9](?![0-9])) (?: :?(?<minutes>[0-5][0-9]) (?: :(?<seconds>[0-5][0-9]))? )?
          | [ ]? (?!bc$|ad$) (?<zone>[a-z][a-z0-9_/+:-]*) )?
        (?: (?<bc>[ ]bc) | [ ]ad )?\z
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase)]
    private static partial Regex DateAndTime();
}
