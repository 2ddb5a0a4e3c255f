using System.Reflection;
using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Api;

/// <summary>The OpenAPI document of this app, made at first need.</summary>
public sealed class ApiDescription
{
    private readonly Lazy<(byte[] Content, string Version)> _document;

    internal ApiDescription(SpecSchemas schemas, IReadOnlyList<Assembly> modules) => _document = new(() => Make(schemas, modules));

    /// <summary>The document, and what is derived from its content.</summary>
    internal (byte[] Content, string Version) Document => _document.Value;

    private static (byte[] Content, string Version) Make(SpecSchemas schemas, IReadOnlyList<Assembly> modules)
    {
        var document = OpenApiDocument.Make(modules, schemas.All);
        var content = Encoding.UTF8.GetBytes(document.ToJsonString(ApiJson.Indented) + "\n");
        return (content, Convert.ToHexStringLower(SHA256.HashData(content))[..16]);
    }
}
