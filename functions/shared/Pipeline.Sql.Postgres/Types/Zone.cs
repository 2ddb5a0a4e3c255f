using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Sql.Postgres;

/// <summary>A time zone. DuckDB's sessions are in UTC, so translated SQL names the zone wherever it matters.</summary>
internal abstract partial record Zone
{
    public static readonly Zone Utc = new FixedZone(0);

    // In PostgreSQL an abbreviation is a fixed offset, also in the season in which it is not used.
    private static readonly Dictionary<string, int> s_abbreviatedHours = new(StringComparer.OrdinalIgnoreCase)
    {
        ["PST"] = -8,
        ["PDT"] = -7,
        ["MST"] = -7,
        ["MDT"] = -6,
        ["CST"] = -6,
        ["CDT"] = -5,
        ["EST"] = -5,
        ["EDT"] = -4,
        ["BST"] = 1,
        ["CET"] = 1,
        ["CEST"] = 2,
        ["EET"] = 2,
        ["EEST"] = 3,
        ["JST"] = 9,
    };

    /// <summary>The TIMESTAMP that clocks in this zone show at a TIMESTAMPTZ.</summary>
    public abstract string ToLocal(string instant);

    /// <summary>The TIMESTAMPTZ at which clocks in this zone show a TIMESTAMP.</summary>
    public abstract string ToInstant(string local);

    /// <summary>The seconds that this zone is ahead of UTC. The instant is evaluated twice.</summary>
    public string OffsetAt(Value instant) => $"((epoch_us({ToLocal(instant.Sql)}) - epoch_us({instant})) // 1000000)";

    /// <summary>The zone of the setting <c>TimeZone</c>.</summary>
    public static Zone OfSession(string name)
    {
        if (UtcName().IsMatch(name)) return Utc;
        // POSIX counts westwards: UTC+3 is three hours behind.
        if (PosixOffset().Match(name) is { Success: true } posix) return new FixedZone(-Seconds(posix));
        return RegionName().IsMatch(name) ? new NamedZone(SqlText.Literal(name)) : throw Unsupported(name);
    }

    /// <summary>The zone after AT TIME ZONE, or in a timestamp.</summary>
    public static Zone Parse(string name)
    {
        if (s_abbreviatedHours.TryGetValue(name, out var hours)) return new FixedZone(hours * 3_600);
        var zone = OfSession(name);
        var mayBeAbbreviation = name.Length <= 5;
        return zone is NamedZone && mayBeAbbreviation ? throw Unsupported(name) : zone;
    }

    /// <summary>The seconds of an offset that has the groups sign, hours, minutes and seconds.</summary>
    public static int Seconds(Match offset)
    {
        var seconds = (Part("hours") * 3_600) + (Part("minutes") * 60) + Part("seconds");
        return offset.Groups["sign"].Value == "-" ? -seconds : seconds;

        int Part(string name) => int.Parse($"0{offset.Groups[name].Value}", CultureInfo.InvariantCulture);
    }

    private static SqlException Unsupported(string name) =>
        Errors.Unsupported($"The time zone '{Errors.Shorten(name)}'", "Use a name such as 'Europe/Paris'.");

    [GeneratedRegex("^(etc/)?(utc|gmt|z|zulu)$", RegexOptions.IgnoreCase)]
    private static partial Regex UtcName();

    [GeneratedRegex("^(?:[A-Za-z]*|<[^>]*>)(?<sign>[+-]?)(?<hours>[0-9]{1,2})(?::(?<minutes>[0-5][0-9])(?::(?<seconds>[0-5][0-9]))?)?$")]
    private static partial Regex PosixOffset();

    [GeneratedRegex("^(?:[A-Za-z_-]+(?:/[A-Za-z0-9_+-]+)*|[A-Z]ST[5-8][A-Z]DT)$")]
    private static partial Regex RegionName();
}

/// <summary>A zone that is always the same number of seconds ahead of UTC.</summary>
internal sealed record FixedZone(long Offset) : Zone
{
    public override string ToLocal(string instant) => Shift($"CAST({instant} AS TIMESTAMP)", Offset);

    public override string ToInstant(string local) => $"CAST({Shift(local, -Offset)} AS TIMESTAMPTZ)";

    private static string Shift(string time, long seconds) => seconds == 0 ? time : $"({time} + INTERVAL '{seconds} seconds')";
}

/// <summary>A zone of the IANA database, by the SQL of its name.</summary>
internal sealed record NamedZone(string Name) : Zone
{
    public override string ToLocal(string instant) => $"timezone({Name}, {instant})";

    public override string ToInstant(string local) => $"timezone({Name}, {local})";
}
