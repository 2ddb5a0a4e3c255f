using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Net.Http.Headers;

namespace Pipeline.Api;

/// <summary>Gives the JSON Schemas of specs to anybody: they tell what the app can do, and nothing of what it has.</summary>
public sealed class SchemaFunctions(SpecSchemas schemas)
{
    /// <summary>The kinds of spec, and where their schemas are.</summary>
    [Function("ListSchemas")]
    [OpenToAll]
    [Answers(200, typeof(SchemaList))]
    public IActionResult List([HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/schemas")] HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return Responses.Ok(new SchemaList([.. schemas.All.Select(s => new SchemaLink(s.Kind, s.Description ?? "", $"/api/schemas/{s.Kind}"))]));
    }

    /// <summary>The JSON Schema of one kind of spec.</summary>
    [Function("GetSchema")]
    [OpenToAll]
    [Answers(200, "application/schema+json", Headers = ["ETag: The version: a request with If-None-Match gets 304 if it is unchanged."])]
    [Answers(304)]
    public IActionResult Get(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/schemas/{kind}")] HttpRequest request, string kind)
    {
        ArgumentNullException.ThrowIfNull(request);
        var all = schemas.All;
        if (all.FirstOrDefault(s => s.Kind == kind) is not { } schema)
            return Responses.NotFound($"There is no schema '{kind}'.{NearestName.Hint(kind, all.Select(s => s.Kind))}");
        return new FileContentResult(schema.Content, "application/schema+json") { EntityTag = new EntityTagHeaderValue($"\"{schema.Version}\"") };
    }
}

/// <summary>The kinds of spec that the app takes.</summary>
/// <param name="Schemas">Each with the place of its JSON Schema.</param>
public sealed record SchemaList(IReadOnlyList<SchemaLink> Schemas);

/// <summary>Where the JSON Schema of a kind of spec is.</summary>
/// <param name="Kind">The kind, for instance <c>batch</c>.</param>
/// <param name="Description">What such a spec is.</param>
/// <param name="Url">The schema's address on this app.</param>
public sealed record SchemaLink(string Kind, string Description, string Url);
