using System.Globalization;

namespace Pipeline.Embedded.Volunteer.Availability;

/// <summary>A daily period of local time, which may span midnight.</summary>
internal sealed record Hours(TimeOnly From, TimeOnly To)
{
    /// <summary>Reads <c>22:00-07:00</c> or <c>22-7</c>; null if the text is neither, or the period is empty.</summary>
    public static Hours? TryParse(string text) =>
        text.Split('-') is [var first, var last] && Time(first) is { } from && Time(last) is { } to && from != to
            ? new Hours(from, to) : null;

    public bool Contains(TimeOnly time) => time.IsBetween(From, To);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{From:HH:mm}-{To:HH:mm}");

    private static TimeOnly? Time(string text) => text is "24" or "24:00" ? TimeOnly.MinValue
        : TimeOnly.TryParseExact(text, ["H:mm", "%H"], CultureInfo.InvariantCulture, DateTimeStyles.None, out var time) ? time : null;
}
