using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Pipeline.Api;

/// <summary>A kind of spec that the app takes.</summary>
/// <param name="Kind">Its name, for instance <c>batch</c>.</param>
/// <param name="Fields">The fields of its document.</param>
public sealed record SpecKind(string Kind, SpecTable Fields);

/// <summary>Tells the API which specs a part of the app takes.</summary>
public interface ISpecKinds
{
    /// <summary>The kinds.</summary>
    IEnumerable<SpecKind> Kinds { get; }
}

/// <summary>The JSON Schemas of all specs that the app takes. They are written at first need.</summary>
public sealed class SpecSchemas(IEnumerable<ISpecKinds> sources)
{
    private readonly Lazy<IReadOnlyList<SpecSchema>> _all = new(() => [.. sources.SelectMany(s => s.Kinds).Select(SpecSchema.Of).OrderBy(s => s.Kind, StringComparer.Ordinal)]);

    /// <summary>All of them, by name.</summary>
    internal IReadOnlyList<SpecSchema> All => _all.Value;
}

/// <summary>The JSON Schema of one kind of spec.</summary>
/// <param name="Kind">The kind, for instance <c>batch</c>.</param>
/// <param name="Schema">The schema (2020-12). Nobody changes it.</param>
internal sealed record SpecSchema(string Kind, JsonObject Schema)
{
    /// <summary>The schema as it is sent.</summary>
    public byte[] Content { get; } = Encoding.UTF8.GetBytes(Schema.ToJsonString(ApiJson.Indented) + "\n");

    /// <summary>Derived from the content.</summary>
    public string Version => Convert.ToHexStringLower(SHA256.HashData(Content))[..16];

    /// <summary>What it is, in a sentence.</summary>
    public string? Description => (string?)Schema["description"];

    public static SpecSchema Of(SpecKind spec)
    {
        var whole = new JsonObject { ["$schema"] = "https://json-schema.org/draft/2020-12/schema", ["title"] = $"{char.ToUpperInvariant(spec.Kind[0])}{spec.Kind[1..]} spec" };
        foreach (var (key, node) in SchemaWriter.Document(spec.Fields))
            whole[key] = node?.DeepClone();
        return new SpecSchema(spec.Kind, whole);
    }
}
