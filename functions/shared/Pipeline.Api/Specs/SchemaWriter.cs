using System.Text.Json.Nodes;

namespace Pipeline.Api;

/// <summary>Writes the JSON Schema (2020-12) of a table of fields.</summary>
internal sealed class SchemaWriter
{
    private readonly JsonObject _definitions = [];

    /// <summary>The schema of a whole document.</summary>
    public static JsonObject Document(SpecTable table)
    {
        var writer = new SchemaWriter();
        var schema = writer.Object(table);
        if (writer._definitions.Count > 0)
            schema["$defs"] = writer._definitions;
        return schema;
    }

    private JsonObject Object(SpecTable table)
    {
        var schema = new JsonObject { ["type"] = "object" };
        if (table.About is { } about)
            schema["description"] = about;
        Fields(schema, table);
        if (table.Cases.Where(c => c.Field is null).ToList() is { Count: > 0 } alternatives)
            schema["oneOf"] = new JsonArray([.. alternatives.Select(a => new JsonObject { ["required"] = SpecTypes.Array(a.Words) })]);
        if (table.Cases.Count > 0)
            schema["allOf"] = new JsonArray([.. table.Cases.Select(c => new JsonObject { ["if"] = Condition(c), ["then"] = Then(c.Then) })]);
        schema[table.Cases.Count > 0 ? "unevaluatedProperties" : "additionalProperties"] = table.Entries is { } entries ? Field([.. entries.Fields]) : table.IsOpen;
        return schema;
    }

    private JsonObject Then(SpecTable table)
    {
        var schema = Fields([], table);
        if (table.IsOpen)
            schema["additionalProperties"] = true;
        return schema;
    }

    private JsonObject Fields(JsonObject schema, SpecTable table)
    {
        var properties = new JsonObject();
        var required = new List<string>();
        foreach (var field in table.Fields.GroupBy(f => f.Name, StringComparer.Ordinal))
        {
            var written = Field([.. field]);
            properties[field.Key] = written;
            if (field.Any(f => f.Required || (f.EmptyWhereAbsent && written["required"] is not null)))
                required.Add(field.Key);
        }
        if (properties.Count > 0)
            schema["properties"] = properties;
        if (required.Count > 0)
            schema["required"] = SpecTypes.Array(required);
        return schema;
    }

    // One field, in all the forms that it may have.
    private JsonObject Field(List<SpecField> forms)
    {
        var whole = Any([.. forms.SelectMany(Forms)]);
        var schema = new JsonObject();
        var about = string.Join(' ', forms.Select(form => form.About).Append((string?)whole[SpecTypes.Note]).Where(a => a is not null).Distinct());
        if (about.Length > 0)
            schema["description"] = about;
        foreach (var (key, node) in whole.Where(part => part.Key != SpecTypes.Note && !schema.ContainsKey(part.Key)))
            schema[key] = node?.DeepClone();
        if (forms[0].Default is { } otherwise)
            schema["default"] = otherwise.DeepClone();
        return schema;
    }

    private IEnumerable<JsonObject> Forms(SpecField field)
    {
        if (field.Parts is not { } parts)
            return [field.Value!()];
        var entry = parts.Definition is { } definition ? [Reference(definition, field)] : ObjectOr(parts, field.Shorthand);
        return field.MaxCount is { } most ? [new JsonObject { ["type"] = "array", ["items"] = Any(entry), ["maxItems"] = most }] : entry;
    }

    // An object, and the text or number that may stand in its place.
    private List<JsonObject> ObjectOr(SpecTable parts, string? shorthand) =>
        shorthand is not null && Shorthand(parts, shorthand) is { } instead ? [instead, Object(parts)] : [Object(parts)];

    private JsonObject Reference(string definition, SpecField field)
    {
        // Its place is taken before it is written: such objects hold others of their sort.
        if (_definitions.TryAdd(definition, null))
            _definitions[definition] = Any(ObjectOr(field.Parts!, field.Shorthand));
        return new JsonObject { ["$ref"] = $"#/$defs/{definition}" };
    }

    // A word alone will do where it needs no other field.
    private static JsonObject? Shorthand(SpecTable parts, string name)
    {
        if (parts.Fields.Any(f => f.Required && f.Name != name))
            return null;
        var own = parts.Fields.First(f => f.Name == name).Value!();
        if (own["enum"] is JsonArray words)
        {
            var needing = parts.Cases.Where(c => c.Then.Fields.Any(f => f.Required)).SelectMany(c => c.Words).ToHashSet(StringComparer.Ordinal);
            own["enum"] = SpecTypes.Array(words.Select(w => (string)w!).Where(w => !needing.Contains(w)));
        }
        return own;
    }

    private static JsonObject Condition(SpecCase when)
    {
        if (when.Field is not { } field)
            return new JsonObject { ["required"] = SpecTypes.Array(when.Words) };
        var value = when.Words.Count == 1 ? new JsonObject { ["const"] = when.Words[0] } : new JsonObject { ["enum"] = SpecTypes.Array(when.Words) };
        var condition = new JsonObject { ["properties"] = new JsonObject { [field.Name] = value } };
        if (field.Default is null || !when.Words.Contains((string?)field.Default))
            condition["required"] = new JsonArray(field.Name);
        return condition;
    }

    private static JsonObject Any(List<JsonObject> forms) =>
        forms.Count == 1 ? forms[0] : new JsonObject { ["anyOf"] = new JsonArray([.. forms]) };
}
