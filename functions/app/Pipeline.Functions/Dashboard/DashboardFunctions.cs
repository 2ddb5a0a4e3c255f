using System.ComponentModel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Net.Http.Headers;

namespace Pipeline.Api;

/// <summary>Serves the dashboard: files that anybody may read. What they show comes from the API, which wants a key.</summary>
public static class DashboardFunctions
{
    private const string SandboxWorker = "script/join/sandbox/worker.js";

    private static readonly Lazy<PageFiles> s_files = new(() => new PageFiles());

    /// <summary>Serves a dashboard file, for any path that matches no other route.</summary>
    // The Functions host tries routes in the order of the functions' names and takes the first that fits: this name must stay the last.
    [Function("WebPages")]
    [DisplayName("Dashboard")]
    [OpenToAll]
    [Answers(200, "text/html", Headers = ["ETag: The version: a request with If-None-Match gets 304 if it is unchanged."])]
    [Answers(304)]
    public static IActionResult Run([HttpTrigger(AuthorizationLevel.Anonymous, "get", "head", Route = "{*path}")] HttpRequest request)
    {
        var path = (request.Path.Value ?? "").Trim('/');
        if (path == "api" || path.StartsWith("api/", StringComparison.Ordinal))
            return Responses.NotFound("No such route, or it does not support GET. /api/docs lists the routes.");
        return File(request, path);
    }

    /// <summary>Serves the HTTP API documentation page.</summary>
    [Function("ApiDocs")]
    [OpenToAll]
    [Answers(200, "text/html", Headers = ["ETag: The version: a request with If-None-Match gets 304 if it is unchanged."])]
    [Answers(304)]
    public static IActionResult Docs([HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "api/docs")] HttpRequest request) => File(request, "docs.html");

    private static IActionResult File(HttpRequest request, string path)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (s_files.Value.Find(path) is not { } file)
            return new ContentResult { StatusCode = StatusCodes.Status404NotFound, ContentType = "text/plain; charset=utf-8", Content = "No such page. The dashboard is at /." };

        var compressed = request.GetTypedHeaders().AcceptEncoding.Any(coding => coding.Value == "br" && coding.Quality is not 0);
        // Asked for anew each time, and answered with 304 unless the app has changed.
        if (path == SandboxWorker)
            SecurityHeaders.SetForSandbox(request.HttpContext.Response);
        else
            SecurityHeaders.SetForPage(request.HttpContext.Response);
        var headers = request.HttpContext.Response.Headers;
        headers.Vary = HeaderNames.AcceptEncoding;
        if (compressed)
            headers.ContentEncoding = "br";
        // The result compares the tag with If-None-Match by itself.
        return new FileContentResult(compressed ? file.Compressed : file.Content, file.ContentType)
        {
            EntityTag = new EntityTagHeaderValue($"\"{file.Version}{(compressed ? "-br" : "")}\""),
        };
    }
}
