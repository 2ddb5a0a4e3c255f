using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace Pipeline.Storage;

/// <summary>Finds somebody in JSON: by a field with a column's name and its value, or by a value that stands in any text.</summary>
internal static class SubjectJson
{
    // Fields with bytes say so in their names.
    private const string Encoded = "Base64";

    /// <summary>Whether a document names somebody.</summary>
    public static bool Names(JsonNode? node, DataSubject subject)
    {
        Nesting.EnsureStack();
        return node switch
        {
            JsonObject fields => fields.Any(f => HasValue(f.Key, f.Value, subject) || Names(Decoded(f.Key, f.Value) ?? f.Value, subject)),
            JsonArray items => items.Any(item => Names(item, subject)),
            JsonValue value when value.TryGetValue<string>(out var text) => SubjectText.Names(text, subject),
            _ => false,
        };
    }

    /// <summary>Takes somebody's values out of a document, and leaves the rest.</summary>
    /// <returns>How many values there were.</returns>
    public static int Erase(JsonNode? node, DataSubject subject)
    {
        Nesting.EnsureStack();
        List<(string? Name, JsonNode? Value)> children = node switch
        {
            JsonObject fields => [.. fields.Select(field => (field.Key, field.Value))],
            JsonArray items => [.. items.Select(item => ((string?)null, item))],
            _ => [],
        };
        return children.Sum(child => EraseChild(child.Name, child.Value, subject));
    }

    // An item of a list has no name.
    private static int EraseChild(string? name, JsonNode? value, DataSubject subject)
    {
        if (name is not null && HasValue(name, value, subject)) value!.ReplaceWith(JsonValue.Create(DataSubject.Blank));
        else if (TextOf(value) is { } text && SubjectText.Names(text, subject)) value!.ReplaceWith(JsonValue.Create(subject.Redact(text)));
        else return Erase(value, subject);
        return 1;
    }

    private static bool HasValue(string name, JsonNode? value, DataSubject subject) => value is JsonValue && subject.Keys.Any(key =>
        string.Equals(name, key.Column[(key.Column.LastIndexOf('.') + 1)..], StringComparison.OrdinalIgnoreCase) && IsSame(TextOf(value) ?? value.ToJsonString(), key.Value));

    private static bool IsSame(string text, string value) => text == value
        || (decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var one) && decimal.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var other) && one == other);

    private static string? TextOf(JsonNode? node) => node is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;

    private static JsonValue? Decoded(string name, JsonNode? value)
    {
        if (!name.EndsWith(Encoded, StringComparison.Ordinal) || TextOf(value) is not { } text) return null;
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var length) ? JsonValue.Create(Encoding.UTF8.GetString(bytes, 0, length)) : null;
    }
}
