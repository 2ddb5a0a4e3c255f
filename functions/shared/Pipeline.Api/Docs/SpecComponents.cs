using System.Text.Json.Nodes;

namespace Pipeline.Api;

/// <summary>The specs in the OpenAPI document: those of jobs inherit from one, by their kind.</summary>
internal static class SpecComponents
{
    /// <summary>What stands for a job's spec of any kind.</summary>
    public const string Job = "JobSpec";

    private const string Place = "#/components/schemas/";

    /// <summary>The name of a spec's schema.</summary>
    public static string NameOf(SpecSchema spec) => $"{char.ToUpperInvariant(spec.Kind[0])}{spec.Kind[1..]}Spec";

    /// <summary>The schemas, by name.</summary>
    public static IEnumerable<(string Name, JsonObject Schema)> Of(IReadOnlyList<SpecSchema> specs)
    {
        var jobs = specs.Where(s => s.Schema["properties"]!["kind"] is not null).ToList();
        var first = jobs[0].Schema["properties"]!.AsObject();
        var shared = first.Where(p => p.Key != "kind" && jobs.TrueForAll(job => JsonNode.DeepEquals(job.Schema["properties"]![p.Key], p.Value))).Select(p => p.Key).ToList();
        yield return (Job, ClientSchemas.Of(new JsonObject
        {
            ["type"] = "object",
            ["description"] = "A job spec. Its kind determines the remaining fields.",
            ["properties"] = new JsonObject([KeyValuePair.Create("kind", (JsonNode?)new JsonObject { ["type"] = "string", ["description"] = "The kind of job." }), .. shared.Select(name => KeyValuePair.Create(name, first[name]?.DeepClone()))]),
            ["required"] = SpecTypes.Array(["kind", .. Required(jobs[0].Schema).Intersect(shared)]),
            ["discriminator"] = new JsonObject
            {
                ["propertyName"] = "kind",
                ["mapping"] = new JsonObject(jobs.Select(s => KeyValuePair.Create(s.Kind, (JsonNode?)$"{Place}{NameOf(s)}"))),
            },
        }));
        foreach (var spec in specs)
        {
            foreach (var (name, definition) in spec.Schema["$defs"]?.AsObject() ?? [])
                yield return (NameOf(spec, name), Moved(spec, definition!.AsObject()));
            var schema = Moved(spec, spec.Schema);
            foreach (var word in (string[])["$schema", "$defs", "title"])
                schema.Remove(word);
            schema["externalDocs"] = new JsonObject { ["description"] = "The schema with all validation rules.", ["url"] = $"/api/schemas/{spec.Kind}" };
            if (jobs.Contains(spec))
                Inherit(schema, shared);
            yield return (NameOf(spec), schema);
        }
    }

    private static void Inherit(JsonObject schema, List<string> shared)
    {
        foreach (var name in shared.Append("kind"))
            schema["properties"]!.AsObject().Remove(name);
        schema["required"] = SpecTypes.Array(Required(schema).Except([.. shared, "kind"]));
        if (Required(schema).Length == 0)
            schema.Remove("required");
        schema.Remove("additionalProperties");
        schema["allOf"] = new JsonArray(new JsonObject { ["$ref"] = $"{Place}{Job}" });
    }

    private static string[] Required(JsonObject schema) => [.. (schema["required"]?.AsArray() ?? []).Select(r => (string)r!)];

    private static string NameOf(SpecSchema spec, string definition) => $"{NameOf(spec)}{char.ToUpperInvariant(definition[0])}{definition[1..]}";

    // Its own definitions become schemas beside it.
    private static JsonObject Moved(SpecSchema spec, JsonObject schema)
    {
        var text = schema.ToJsonString();
        foreach (var (name, _) in spec.Schema["$defs"]?.AsObject() ?? [])
            text = text.Replace($"\"#/$defs/{name}\"", $"\"{Place}{NameOf(spec, name)}\"", StringComparison.Ordinal);
        return ClientSchemas.Of((JsonObject)JsonNode.Parse(text)!);
    }
}
