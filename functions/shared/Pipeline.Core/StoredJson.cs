using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline;

/// <summary>The JSON format of plans, definitions, receipts and other stored state.</summary>
internal static class StoredJson
{
    /// <summary>Camel case, without nulls. These options are part of the store format: some stored JSON is hashed or signed.</summary>
    public static JsonSerializerOptions Options { get; } = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };
}
