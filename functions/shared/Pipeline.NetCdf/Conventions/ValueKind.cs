using System.Text.Json.Serialization;

namespace Pipeline.NetCdf;

/// <summary>The type of decoded values. The names are stored in plans.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ValueKind>))]
internal enum ValueKind
{
    Integer,
    Unsigned,
    Single,
    Double,
    Timestamp,

    /// <summary>Times of a calendar whose dates timestamps lack, as <see cref="CalendarTime"/> writes them.</summary>
    CalendarText,
    String,
}

internal static class ValueKinds
{
    public static bool IsTime(this ValueKind kind) => kind is ValueKind.Timestamp or ValueKind.CalendarText;

    public static string ToSql(this ValueKind kind) => kind switch
    {
        ValueKind.Integer => "BIGINT",
        ValueKind.Unsigned => "UBIGINT",
        ValueKind.Single => "FLOAT",
        ValueKind.Double => "DOUBLE",
        ValueKind.Timestamp => "TIMESTAMP",
        _ => "VARCHAR",
    };

    /// <summary>The kind that holds the values of two; null if there is none.</summary>
    public static ValueKind? Common(ValueKind a, ValueKind b)
    {
        if (a == b) return a;
        if (a.IsTime() && b.IsTime()) return ValueKind.CalendarText;
        return a <= ValueKind.Double && b <= ValueKind.Double ? ValueKind.Double : null;
    }
}
