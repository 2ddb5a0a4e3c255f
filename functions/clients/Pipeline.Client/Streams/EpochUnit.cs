using System.Text.Json.Serialization;

namespace Pipeline.Streams;

/// <summary>The unit of a Unix timestamp (time since 1970-01-01 UTC).</summary>
[JsonConverter(typeof(JsonStringEnumConverter<EpochUnit>))]
public enum EpochUnit
{
    /// <summary>Seconds.</summary>
    Seconds,

    /// <summary>Milliseconds.</summary>
    Milliseconds,

    /// <summary>Microseconds.</summary>
    Microseconds,

    /// <summary>Nanoseconds.</summary>
    Nanoseconds,
}
