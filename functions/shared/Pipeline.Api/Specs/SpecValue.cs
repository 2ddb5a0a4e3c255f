using System.Text.Json;

namespace Pipeline.Api;

/// <summary>The value of a field, while it is read.</summary>
internal readonly record struct SpecValue(SpecReader Reader, string Name, JsonElement Json)
{
    /// <summary>Tells of a value that is not what it must be by itself, which the JSON Schema tells as well.</summary>
    public T? Refuse<T>(string detail)
    {
        Reader.Refuse(Name, detail);
        return default;
    }

    /// <summary>Tells of a value of another type.</summary>
    /// <param name="wanted">The type, with its article.</param>
    public T? Wrong<T>(string wanted) => Refuse<T>($"Must be {wanted}; got {Kind(Json)}.");

    /// <summary>Tells of a value that a JSON Schema cannot find wrong.</summary>
    public T? Fault<T>(string detail)
    {
        Reader.Fault(Name, detail);
        return default;
    }

    /// <summary>Tells of an entry of the object that the value is.</summary>
    public void RefuseEntry(string entry, string detail) => Reader.Refuse($"{Name}/{SpecReader.Escape(entry)}", detail, escaped: true);

    /// <summary>What a value is, in words.</summary>
    public static string Kind(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "an array",
        JsonValueKind.String => "a string",
        JsonValueKind.Number => $"the number {Shorten(value.GetRawText())}",
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        _ => "null",
    };

    public static string Shorten(string text) => text.Length <= 40 ? text : text[..40] + "…";
}
