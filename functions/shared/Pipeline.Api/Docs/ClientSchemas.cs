using System.Text.Json.Nodes;

namespace Pipeline.Api;

/// <summary>Writes JSON Schemas in the words that generators of clients know (Kiota, NSwag, openapi-typescript): one type for each form, formats
/// for numbers, no conditions. They take what the schemas of specs take, and a little more.</summary>
internal static class ClientSchemas
{
    private static readonly string[] Parts = ["properties", "required", "additionalProperties", "unevaluatedProperties", "allOf", "oneOf"];

    private static readonly Dictionary<string, string[]> WordsOfTypes = new(StringComparer.Ordinal)
    {
        ["string"] = ["minLength", "maxLength", "pattern", "enum"],
        ["integer"] = ["minimum", "maximum"],
        ["number"] = ["minimum", "maximum"],
        ["array"] = ["items", "minItems", "maxItems", "uniqueItems"],
        ["object"] = ["properties", "required", "additionalProperties", "maxProperties", "minProperties"],
    };

    /// <summary>A schema, and all within it, in these words.</summary>
    public static JsonObject Of(JsonObject schema)
    {
        schema = Unconditional(schema);
        var written = new JsonObject();
        foreach (var (word, value) in schema)
            written[word] = word == "properties" ? Properties(value!.AsObject(), schema) : word is "default" or "enum" or "required" ? value?.DeepClone() : Within(value);
        // Generators take a field that has a default for one that is always there.
        written.Remove("default");
        written.Remove("contains");
        if (written["items"] is JsonObject { Count: 0 })
            written.Remove("items");
        if (written["enum"] is not null && written["type"] is null)
            written["type"] = "string";
        if (written.Remove("anyOf", out var forms))
            written["oneOf"] = forms;
        return Formatted(written["type"] is JsonArray types && types.Count(t => (string?)t != "null") > 1 ? OneForEach(types, written) : written);
    }

    /// <summary>The format of a whole number, by its bounds.</summary>
    public static JsonObject Formatted(JsonObject schema)
    {
        if (schema["format"] is null && (schema["type"] is JsonArray types ? types.Any(t => (string?)t == "integer") : (string?)schema["type"] == "integer"))
            schema["format"] = Bound("minimum") >= int.MinValue && Bound("maximum") <= int.MaxValue ? "int32" : "int64";
        return schema;

        long Bound(string word) => schema[word] is JsonValue bound && bound.TryGetValue<long>(out var number) ? number : schema[word] is null && word == "minimum" ? 0 : long.MaxValue;
    }

    private static JsonNode? Within(JsonNode? node) => node switch
    {
        JsonObject schema => Of(schema),
        JsonArray schemas => new JsonArray([.. schemas.Select(Within)]),
        _ => node?.DeepClone(),
    };

    // What may be absent may be null: a client that has no word for absence sends that.
    private static JsonObject Properties(JsonObject properties, JsonObject of)
    {
        var written = new JsonObject();
        foreach (var (name, value) in properties)
        {
            var property = Of(value!.AsObject());
            var isOptional = of["required"] is not JsonArray required || !required.Any(r => (string?)r == name);
            if (isOptional && property["type"] is JsonValue type && ((string?)type is "integer" or "number" or "boolean" || property["enum"] is not null))
                property["type"] = new JsonArray((string)type!, "null");
            written[name] = property;
        }
        return written;
    }

    // Fields that an object has only beside a word of it are always possible.
    private static JsonObject Unconditional(JsonObject schema)
    {
        if (schema["allOf"] is not JsonArray branches || !branches.All(b => b!["then"] is not null))
            return schema;
        schema = (JsonObject)schema.DeepClone();
        foreach (var word in (string[])["allOf", "oneOf", "unevaluatedProperties"])
            schema.Remove(word);
        var properties = schema["properties"] as JsonObject ?? [];
        schema["properties"] = properties;
        foreach (var (name, field) in branches.SelectMany(b => b!["then"]!["properties"]?.AsObject() ?? []))
            properties[name] = properties[name] is JsonObject other ? Common(other, field!.AsObject()) : field!.DeepClone();
        return schema;
    }

    // What two schemas have in common; two sorts of objects are any object.
    private static JsonObject Common(JsonObject one, JsonObject other)
    {
        var common = new JsonObject(one.Where(word => word.Key == "description" || JsonNode.DeepEquals(word.Value, other[word.Key])).Select(word => KeyValuePair.Create(word.Key, word.Value?.DeepClone())));
        if (Parts.Any(part => !JsonNode.DeepEquals(one[part], other[part])))
        {
            foreach (var part in Parts)
                common.Remove(part);
        }
        return common;
    }

    private static JsonObject OneForEach(JsonArray types, JsonObject schema)
    {
        var all = new JsonObject();
        if (schema["description"] is { } about)
            all["description"] = about.DeepClone();
        all["oneOf"] = new JsonArray([.. types.Select(type => Formatted(new JsonObject([
            KeyValuePair.Create("type", type?.DeepClone()),
            .. WordsOfTypes.GetValueOrDefault((string)type!, []).Where(schema.ContainsKey).Select(word => KeyValuePair.Create(word, schema[word]?.DeepClone())),
        ])))]);
        return all;
    }
}
