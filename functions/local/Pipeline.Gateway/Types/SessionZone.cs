using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Gateway;

/// <summary>A value of the setting TimeZone.</summary>
/// <param name="Name">As PostgreSQL shows it: an IANA name, or a POSIX offset, which counts westwards.</param>
/// <param name="Rules">Its offsets.</param>
internal sealed partial record SessionZone(string Name, IanaZone Rules)
{
    private const int MaxOffsetMinutes = 14 * 60;

    public static SessionZone Utc { get; } = Fixed("UTC", 0);

    /// <exception cref="PgException">It is no time zone.</exception>
    public static SessionZone Parse(string text)
    {
        if (text.Equals(Utc.Name, StringComparison.OrdinalIgnoreCase)) return Utc;
        if (Hours().IsMatch(text)) return East((int)(decimal.Parse(text, CultureInfo.InvariantCulture) * 60));
        if (Interval().Match(text) is { Success: true } interval) return East(MinutesOf(interval));
        if (Posix().Match(text) is { Success: true } posix) return Fixed(text.ToUpperInvariant(), -MinutesOf(posix));
        if (!IanaName().IsMatch(text)) throw Invalid(text);
        return IanaZone.Find(text) is { } rules ? new SessionZone(rules.Id, rules) : throw Invalid(text);
    }

    /// <summary>The minutes east of UTC at a time, in microseconds since 1970.</summary>
    public int OffsetAt(long microseconds)
    {
        var seconds = (microseconds / 1_000_000) - (microseconds % 1_000_000 < 0 ? 1 : 0);
        seconds = Math.Clamp(seconds, DateTimeOffset.MinValue.ToUnixTimeSeconds(), DateTimeOffset.MaxValue.ToUnixTimeSeconds());
        return (int)Rules.OffsetAt(DateTimeOffset.FromUnixTimeSeconds(seconds)).TotalMinutes;
    }

    private static SessionZone East(int minutes) => Fixed($"<{TimeText.Offset(minutes)}>{TimeText.Offset(-minutes)}", minutes);

    private static SessionZone Fixed(string name, int minutes) => Math.Abs(minutes) > MaxOffsetMinutes ? throw Invalid(name)
        : new SessionZone(name, IanaZone.Fixed(TimeSpan.FromMinutes(minutes)));

    private static int MinutesOf(Match offset)
    {
        var minutes = (60 * Number(2)) + Number(3);
        return offset.Groups[1].Value == "-" ? -minutes : minutes;

        int Number(int group) => int.Parse($"0{offset.Groups[group]}", CultureInfo.InvariantCulture);
    }

    private static PgException Invalid(string text) =>
        new(SqlState.InvalidValue, $"The time zone '{text}' is unknown. Use a name such as 'Europe/Berlin', or hours east of UTC.");

    [GeneratedRegex(@"\A[+-]?[0-9]{1,2}(?:\.[0-9]{1,2})?\z")]
    private static partial Regex Hours();

    [GeneratedRegex(@"\Ainterval([+-]?)([0-9]{1,2}):([0-5][0-9])(?:hourtominute)?\z")]
    private static partial Regex Interval();

    [GeneratedRegex(@"\A(?:[A-Za-z]{3,6}|<[-+:0-9A-Za-z]+>)?([+-]?)([0-9]{1,2})(?::([0-5][0-9]))?\z")]
    private static partial Regex Posix();

    [GeneratedRegex(@"\A[A-Za-z][-+_0-9A-Za-z]{0,30}(?:/[-+_0-9A-Za-z]{1,30}){0,2}\z")]
    private static partial Regex IanaName();
}
