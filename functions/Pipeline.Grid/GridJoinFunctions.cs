using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Configuration;
using Pipeline.Grid.Signing;

namespace Pipeline.Grid;

/// <summary>The public page for new volunteers.</summary>
public sealed partial class GridJoinFunctions(GridGate gate, ProjectKeyStore keys, IConfiguration configuration)
{
    /// <summary>Shows the project, its key, and the command that joins it.</summary>
    [Function("JoinGrid")]
    [OpenToAll]
    [Answers(200, "text/html")]
    [MayFail(ProblemTypes.TooManyRequests)]
    public Task<IActionResult> JoinAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "join")] HttpRequest request,
        CancellationToken cancellationToken) => gate.AnybodyAsync(request, async () =>
    {
        var key = await keys.GetAsync(cancellationToken);
        SecurityHeaders.SetForPage(request.HttpContext.Response, "no-store");
        return new ContentResult { ContentType = "text/html; charset=utf-8", Content = Page(AddressOf(request), key.Public.Fingerprint) };
    });

    // It goes into a command that people paste, so it must be nothing but an address.
    private static string AddressOf(HttpRequest request)
    {
        var isHttps = request.IsHttps || request.Headers["X-Forwarded-Proto"] == "https";
        string?[] hosts = [request.Headers["X-Forwarded-Host"], request.Host.Value];
        return Array.Find(hosts, host => host is not null && Authority().IsMatch(host)) is { } found
            ? $"{(isHttps ? "https" : "http")}://{found}/"
            : "URL";
    }

    private string Page(string address, string fingerprint)
    {
        var title = WebUtility.HtmlEncode(configuration["PipelineGridTitle"] is { Length: > 0 } name ? name : "this project");
        var get = Uri.TryCreate(configuration["PipelineGridDownloadUrl"], UriKind.Absolute, out var url) && url.Scheme is "https" or "http"
            ? $"""<a href="{WebUtility.HtmlEncode(url.AbsoluteUri)}">Download pipeline-volunteer</a>."""
            : "Ask the project's operator for <code>pipeline-volunteer</code>.";
        return $"""
            <!doctype html>
            <html lang="en">
            <head>
              <meta charset="utf-8">
              <meta name="viewport" content="width=device-width, initial-scale=1">
              <meta name="color-scheme" content="light dark">
              <title>Join {title}</title>
              <link rel="icon" href="/icon.svg" type="image/svg+xml">
              <link rel="stylesheet" href="/style/join.css">
            </head>
            <body>
            <main>
              <h1>Join {title}</h1>
              <p>{WebUtility.HtmlEncode(configuration["PipelineGridDescription"] ?? "Contribute your computer's spare time.")}</p>
              <h2>1. Get the program</h2>
              <p>{get} It is one file, and needs no installation. On Linux and macOS, run <code>chmod +x pipeline-volunteer</code>.</p>
              <h2>2. Run it</h2>
              <pre>./pipeline-volunteer --url {address} --project-key {fingerprint}</pre>
              <p>Ctrl-C saves your work and quits. If you have Pipeline, <code>pipeline volunteer</code> takes the same options.</p>
              <h2>3. Choose when it computes</h2>
              <table>
                <tr><td><code>--hours 22:00-07:00</code></td><td>only in these hours</td></tr>
                <tr><td><code>--idle 10</code></td><td>only after 10 minutes without keyboard or mouse input</td></tr>
                <tr><td><code>--pause-on-battery</code></td><td>only while plugged in</td></tr>
                <tr><td><code>--tasks 2 --cpu 50%</code></td><td>on two cores, at half speed</td></tr>
                <tr><td><code>--name NAME</code></td><td>your name on the public leaderboard; by default your user name</td></tr>
              </table>
              <h2>The project's key</h2>
              <pre>{fingerprint}</pre>
              <p>The program runs only work that is signed with this key. The project's code runs in a sandbox, without access to
                your files or the network.</p>
            </main>
            </body>
            </html>
            """;
    }

    [GeneratedRegex(@"^([A-Za-z0-9._-]{1,253}|\[[0-9A-Fa-f:.]{2,45}\])(:[0-9]{1,5})?\z")]
    private static partial Regex Authority();
}
