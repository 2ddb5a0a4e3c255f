using System.Runtime.InteropServices;
using System.Text;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>Reads the spellings of a timestamp that DuckDB reads, as microseconds since 1970 in UTC.</summary>
internal static unsafe partial class TimestampText
{
    private const long Second = 1_000_000;
    private const int DateLength = 10;
    private const int TimeLength = 19;

    private static readonly int s_epochDay = DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;

    public static bool TryParse(ReadOnlySpan<byte> text, out long time) => TryParseIso(text, out time) || TryParseAny(text, out time);

    // 2026-01-31, or 2026-01-31T23:30:00 with an optional fraction and Z, +05 or +05:30.
    private static bool TryParseIso(ReadOnlySpan<byte> text, out long time)
    {
        time = 0;
        if (text.Length is not (DateLength or >= TimeLength) || text[4] != '-' || text[7] != '-') return false;
        var (century, year, month, day) = (Pair(text, 0), Pair(text, 2), Pair(text, 5), Pair(text, 8));
        if ((century | year) < 0 || (year += 100 * century) == 0 || month is < 1 or > 12) return false;
        if (day < 1 || day > DateTime.DaysInMonth(year, month)) return false;
        time = (new DateOnly(year, month, day).DayNumber - s_epochDay) * 86_400L * Second;
        if (text.Length == DateLength) return true;

        if (text[DateLength] is not ((byte)'T' or (byte)' ') || text[13] != ':' || text[16] != ':') return false;
        var (hour, minute, second) = (Pair(text, 11), Pair(text, 14), Pair(text, 17));
        if (hour is < 0 or > 23 || minute is < 0 or > 59 || second is < 0 or > 59) return false;
        time += ((hour * 3600) + (minute * 60) + second) * Second;
        var at = TimeLength;
        if (at < text.Length && text[at] == '.')
        {
            for (var unit = Second / 10; ++at < text.Length && char.IsAsciiDigit((char)text[at]); unit /= 10)
                time += (text[at] - '0') * unit;
        }

        var zone = text[at..];
        if (zone is [] or [(byte)'Z']) return true;
        if (zone is not ([(byte)'+' or (byte)'-', _, _] or [(byte)'+' or (byte)'-', _, _, (byte)':', _, _])) return false;
        var (hours, minutes) = (Pair(zone, 1), zone.Length == 3 ? 0 : Pair(zone, 4));
        time -= (zone[0] == '-' ? -1 : 1) * ((hours * 3600) + (minutes * 60)) * Second;
        return (hours | minutes) >= 0;
    }

    // Two digits, or -1.
    private static int Pair(ReadOnlySpan<byte> text, int at) =>
        (uint)(text[at] - '0') <= 9 && (uint)(text[at + 1] - '0') <= 9 ? ((text[at] - '0') * 10) + text[at + 1] - '0' : -1;

    // Outside of a database, DuckDB's cast to TIMESTAMPTZ applies an offset, and knows no zone but UTC. It converts the value in place.
    private static bool TryParseAny(ReadOnlySpan<byte> text, out long time)
    {
        time = 0;
        if (text.IsEmpty || !Ascii.IsValid(text)) return false;
        nint value;
        fixed (byte* start = text) value = CreateText(start, (ulong)text.Length);
        time = ToInstant(value);
        var isInstant = TypeIdOf(TypeOf(value)) == (int)DuckDBType.TimestampTz;
        Destroy(ref value);
        return isInstant;
    }

    [LibraryImport("duckdb", EntryPoint = "duckdb_create_varchar_length")]
    private static partial nint CreateText(byte* text, ulong length);

    [LibraryImport("duckdb", EntryPoint = "duckdb_get_timestamp_tz")]
    private static partial long ToInstant(nint value);

    [LibraryImport("duckdb", EntryPoint = "duckdb_get_value_type")]
    private static partial nint TypeOf(nint value);

    [LibraryImport("duckdb", EntryPoint = "duckdb_get_type_id")]
    private static partial int TypeIdOf(nint type);

    [LibraryImport("duckdb", EntryPoint = "duckdb_destroy_value")]
    private static partial void Destroy(ref nint value);
}
