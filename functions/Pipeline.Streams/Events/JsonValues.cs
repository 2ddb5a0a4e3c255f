using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>Checks the values of JSON and array columns, which a batch holds as JSON. DuckDB's cast would round and guess.</summary>
internal static class JsonValues
{
    /// <summary>The types of which there are arrays.</summary>
    public static readonly string[] ElementTypes = ["BOOLEAN", "BIGINT", "DOUBLE", "VARCHAR", "JSON"];

    /// <summary>Whether JSON is a value of a column's <see cref="EventColumnSchema.JsonType"/>.</summary>
    public static bool Fits(ReadOnlySpan<byte> json, string type)
    {
        var reader = new Utf8JsonReader(json);
        try
        {
            if (!reader.Read() || (type != "JSON" && reader.TokenType != JsonTokenType.StartArray)) return false;
            while (reader.Read())
            {
                if (reader.CurrentDepth == 1 && reader.TokenType != JsonTokenType.Null && !IsElement(ref reader, type)) return false;
            }

            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static bool IsElement(ref Utf8JsonReader reader, string type) => type switch
    {
        "BOOLEAN[]" => reader.TokenType is JsonTokenType.True or JsonTokenType.False,
        "BIGINT[]" => reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out _),
        "DOUBLE[]" => reader.TokenType == JsonTokenType.Number && reader.TryGetDouble(out var number) && double.IsFinite(number),
        "VARCHAR[]" => reader.TokenType == JsonTokenType.String,
        _ => true,
    };
}
