using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>A schema that CREATE SCHEMA has made.</summary>
/// <param name="Name">Its name, as it was written then.</param>
/// <param name="Comment">Its comment; null for none.</param>
internal sealed record StoredSchema(string Name, string? Comment = null)
{
    /// <summary>The user who created it; null if that is unknown, or it took over existing datasets.</summary>
    public string? Owner { get; init; }

    /// <summary>The definitions of its domains and enums, by name; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableDictionary<string, string>? Types { get; init; }
}
