using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Parses JSON that another program may have overwritten, such as a table property.</summary>
internal static class ForeignJson
{
    /// <summary>Null if the JSON is missing or invalid.</summary>
    public static T? TryParse<T>(ReadOnlySpan<char> json, JsonSerializerOptions? options) where T : class
    {
        try
        {
            return json.IsEmpty ? null : JsonSerializer.Deserialize<T>(json, options);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
