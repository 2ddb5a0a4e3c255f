using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Net.Http.Headers;

namespace Pipeline.Api;

/// <summary>Gives the JSON Schemas of specs to anybody: they tell what the app can do, and nothing of what it has.</summary>
public sealed class SchemaFunctions(SpecSchemas schemas)
{
    /// <summary>Lists the kinds of spec and the URLs of their schemas.</summary>
    [Function("ListSchemas")]
    [OpenToAll]
    [Answers(200, typeof(SchemaList))]
    public IActionResult List([HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/schemas")] HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return Responses.Ok(new SchemaList([.. schemas.All.Select(s => new SchemaLink(s.Kind, s.Description ?? "", $"/api/schemas/{s.Kind}"))]));
    }

    /// <summary>Returns the JSON Schema for one kind of spec.</summary>
    [Function("GetSchema")]
    [OpenToAll]
    [Answers(200, "application/schema+json", Headers = ["ETag: The version. A request with If-None-Match returns 304 if it is unchanged."])]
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

/// <summary>The kinds of spec that the app accepts.</summary>
/// <param name="Schemas">Each kind with the URL of its JSON Schema.</param>
internal sealed record SchemaList(IReadOnlyList<SchemaLink> Schemas);

/// <summary>A link to the JSON Schema for one kind of spec.</summary>
/// <param name="Kind">The kind, for example <c>batch</c>.</param>
/// <param name="Description">A description of this kind of spec.</param>
/// <param name="Url">The schema's URL on this app.</param>
internal sealed record SchemaLink(string Kind, string Description, string Url);
