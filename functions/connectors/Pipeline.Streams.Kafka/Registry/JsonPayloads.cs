using System.Text.Json;

namespace Pipeline.Streams.Kafka;

/// <summary>Payloads with a JSON Schema. They are JSON already, and are not validated against it.</summary>
internal sealed class JsonPayloads(string text) : IPayloadSchema
{
    private const int MaxReferences = 16;

    private readonly JsonElement _root = JsonElement.Parse(text);

    public string Format => "JSON";

    public IEnumerable<(string[] Path, string Type)> Fields(string? message) => Fields(Resolve(_root), [], []);

    public PayloadConverter ConverterTo(IPayloadSchema? reader, ColumnTree? columns) => static (payload, json) =>
    {
        try
        {
            json.WriteRawValue(payload);
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            throw new FormatException("it is not well-formed", e);
        }
    };

    private static JsonElement? Member(JsonElement schema, string name, JsonValueKind kind) =>
        schema.ValueKind == JsonValueKind.Object && schema.TryGetProperty(name, out var value) && value.ValueKind == kind ? value : null;

    private static string? Text(JsonElement schema, string name) => Member(schema, name, JsonValueKind.String)?.GetString();

    // Null where there are several, or none.
    private static string? TypeOf(JsonElement schema) => Member(schema, "type", JsonValueKind.Array) is { } types
        ? types.EnumerateArray().Select(type => type.ToString()).Where(type => type != "null").ToList() is [var only] ? only : null
        : Text(schema, "type");

    private static string ColumnType(JsonElement schema) => (TypeOf(schema), Text(schema, "format")) switch
    {
        ("boolean", _) => "BOOLEAN",
        // Code generators describe an enum by its numbers, while serializers may write its names.
        ("integer", _) when Member(schema, "x-enumNames", JsonValueKind.Array) is null => "BIGINT",
        ("number", _) => "DOUBLE",
        ("string", "date-time") => "TIMESTAMP",
        ("string", "date") => "DATE",
        _ => "VARCHAR",
    };

    private IEnumerable<(string[] Path, string Type)> Fields(JsonElement schema, string[] path, string[] outer)
    {
        var properties = Member(schema, "properties", JsonValueKind.Object);
        var own = properties?.GetRawText();
        if (properties is not { } fields || fields.GetPropertyCount() == 0 || outer.Contains(own) || path.Length == SchemaColumns.MaxDepth)
            return path.Length == 0 ? [] : [(path, ColumnType(schema))];
        return fields.EnumerateObject().SelectMany(field => Fields(Resolve(field.Value), [.. path, field.Name], [.. outer, own!]));
    }

    // Follows references within the schema, and choices between null and one other type.
    private JsonElement Resolve(JsonElement schema)
    {
        for (var step = 0; step < MaxReferences; step++)
        {
            var choices = Member(schema, "oneOf", JsonValueKind.Array) ?? Member(schema, "anyOf", JsonValueKind.Array)
                ?? Member(schema, "allOf", JsonValueKind.Array);
            if (Text(schema, "$ref")?.Split('/') is ["#", .. var names])
                schema = names.Aggregate(_root, (at, name) => Member(at, name, JsonValueKind.Object) ?? default);
            else if (choices?.EnumerateArray().Where(choice => TypeOf(choice) != "null").ToList() is [var only])
                schema = only;
            else
                break;
        }

        return schema;
    }
}
