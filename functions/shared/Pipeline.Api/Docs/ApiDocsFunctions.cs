using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Net.Http.Headers;

namespace Pipeline.Api;

/// <summary>Tells anybody what the API is: its operations and its problems, and nothing of what the app has.</summary>
public sealed class ApiDocsFunctions(ApiDescription description)
{
    /// <summary>Returns the OpenAPI document for all operations.</summary>
    [Function("GetOpenApi")]
    [OpenToAll]
    [Answers(200, "application/json", Headers = ["ETag: The version. A request with If-None-Match returns 304 if it is unchanged."])]
    [Answers(304)]
    public IActionResult OpenApi([HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/openapi.json")] HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var (content, version) = description.Document;
        return new FileContentResult(content, "application/json") { EntityTag = new EntityTagHeaderValue($"\"{version}\"") };
    }

    /// <summary>Lists the problem types that the API returns.</summary>
    [Function("ListProblems")]
    [OpenToAll]
    [Answers(200, typeof(IReadOnlyList<ProblemType>))]
    public static IActionResult Problems([HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/problems")] HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return Responses.Ok(ProblemTypes.All);
    }

    /// <summary>Describes the problem type identified by this URL: when it occurs and how to fix it.</summary>
    [Function("GetProblem")]
    [OpenToAll]
    [Answers(200, typeof(ProblemType))]
    public static IActionResult Problem([HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/problems/{name}")] HttpRequest request, string name)
    {
        ArgumentNullException.ThrowIfNull(request);
        return ProblemTypes.All.FirstOrDefault(p => p.Name == name) is { } problem
            ? Responses.Ok(problem)
            : Responses.NotFound($"There is no problem type '{name}'.{NearestName.Hint(name, ProblemTypes.All.Select(p => p.Name))}");
    }
}
