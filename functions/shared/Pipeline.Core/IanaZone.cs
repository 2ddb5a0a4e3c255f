using NodaTime;
using NodaTime.TimeZones;

namespace Pipeline;

/// <summary>A time zone from Noda Time's copy of the IANA database, which is the same on every system.</summary>
/// <remarks>Offsets are whole minutes up to 14 hours, as <see cref="DateTimeOffset"/> needs. That changes only local mean times.</remarks>
internal sealed class IanaZone
{
    private const int MaxOffsetMinutes = 14 * 60;

    // Linux has each zone under this prefix too.
    private const string PosixPrefix = "posix/";

    private static readonly Lazy<Dictionary<string, string>> s_ids = new(ReadIds);

    private readonly DateTimeZone _zone;

    private IanaZone(DateTimeZone zone) => _zone = zone;

    /// <summary>UTC, for which the database is not loaded.</summary>
    public static IanaZone Utc { get; } = new(DateTimeZone.Utc);

    /// <summary>The IANA names of all zones.</summary>
    public static IEnumerable<string> Names => DateTimeZoneProviders.Tzdb.Ids;

    /// <summary>The IANA name.</summary>
    public string Id => _zone.Id;

    /// <summary>Finds a zone by its IANA name or its name on Windows, in any case; null if there is none.</summary>
    public static IanaZone? Find(string name)
    {
        if (name.Equals(Utc.Id, StringComparison.OrdinalIgnoreCase)) return Utc;
        if (name.StartsWith(PosixPrefix, StringComparison.Ordinal)) name = name[PosixPrefix.Length..];
        return s_ids.Value.TryGetValue(name, out var id) ? new IanaZone(DateTimeZoneProviders.Tzdb[id]) : null;
    }

    /// <summary>A zone whose offset never changes.</summary>
    public static IanaZone Fixed(TimeSpan offset) => new(DateTimeZone.ForOffset(Offset.FromTimeSpan(offset)));

    public TimeSpan OffsetAt(DateTimeOffset moment) => Rounded(IntervalAt(moment).WallOffset);

    /// <summary>The same moment with this zone's offset.</summary>
    public DateTimeOffset Convert(DateTimeOffset moment) => moment.ToOffset(OffsetAt(moment));

    /// <summary>The moment of a local time. A repeated time is the later one, and a skipped time is shifted by the gap.</summary>
    public DateTimeOffset AtLocal(DateTime time)
    {
        var mapping = _zone.MapLocal(LocalDateTime.FromDateTime(time));
        var interval = mapping.Count == 0 ? mapping.EarlyInterval : mapping.LateInterval;
        return Convert(new DateTimeOffset(time, Rounded(interval.WallOffset)));
    }

    /// <summary>The last change of the zone's rules up to a moment; null if there is none.</summary>
    public ClockChange? ChangeAtOrBefore(DateTimeOffset moment) =>
        IntervalAt(moment) is { HasStart: true } interval ? ChangeAt(interval.Start) : null;

    /// <summary>The first change after a moment; null if there is none.</summary>
    public ClockChange? ChangeAfter(DateTimeOffset moment) =>
        IntervalAt(moment) is { HasEnd: true } interval ? ChangeAt(interval.End) : null;

    private ClockChange ChangeAt(Instant at) =>
        new(at.ToDateTimeOffset(), Rounded(_zone.GetUtcOffset(at.PlusTicks(-1))), Rounded(_zone.GetUtcOffset(at)));

    private ZoneInterval IntervalAt(DateTimeOffset moment) => _zone.GetZoneInterval(Instant.FromDateTimeOffset(moment));

    private static TimeSpan Rounded(Offset offset) =>
        TimeSpan.FromMinutes(Math.Clamp(offset.Seconds / 60, -MaxOffsetMinutes, MaxOffsetMinutes));

    private static Dictionary<string, string> ReadIds()
    {
        var ids = Names.ToDictionary(id => id, StringComparer.OrdinalIgnoreCase);
        foreach (var (windows, id) in TzdbDateTimeZoneSource.Default.WindowsToTzdbIds) ids.TryAdd(windows, id);
        return ids;
    }
}

/// <summary>A moment at which a zone's clocks may be set forward or back.</summary>
/// <param name="At">The moment.</param>
/// <param name="Before">The offset until then.</param>
/// <param name="After">The offset from then on.</param>
internal readonly record struct ClockChange(DateTimeOffset At, TimeSpan Before, TimeSpan After);
