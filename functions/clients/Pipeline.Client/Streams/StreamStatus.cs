using System.Text.Json.Serialization;

namespace Pipeline.Streams;

/// <summary>Whether a stream is running or paused.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StreamStatus>))]
public enum StreamStatus
{
    /// <summary>Processes events as they arrive.</summary>
    Running,

    /// <summary>Processes no events; when resumed, it continues from its previous position in the hub's log.</summary>
    Paused,
}
