using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Pipeline.Grid.Joining;

/// <summary>The operating systems that have a native client, and phones, which have no terminal.</summary>
internal enum VisitorSystem { Other, Windows, MacOS, Linux, Phone }

/// <summary>What a request for <c>/join</c> tells about its sender.</summary>
/// <param name="AppAddress">The address at which the visitor reaches the app.</param>
/// <param name="System">The visitor's operating system.</param>
internal sealed partial record Visitor(string AppAddress, VisitorSystem System)
{
    // Phones come first, as they also name Linux or Mac OS X.
    private static readonly (string Token, VisitorSystem System)[] s_userAgents =
    [
        ("Android", VisitorSystem.Phone), ("Mobile", VisitorSystem.Phone),
        ("Windows", VisitorSystem.Windows), ("Macintosh", VisitorSystem.MacOS), ("Linux", VisitorSystem.Linux),
    ];

    public static Visitor Of(HttpRequest request) => new(AddressOf(request), SystemOf(request.Headers.UserAgent.ToString()));

    private static VisitorSystem SystemOf(string userAgent) =>
        Array.Find(s_userAgents, known => userAgent.Contains(known.Token, StringComparison.Ordinal)).System;

    // It goes into a command that people paste, so it must be nothing but an address.
    private static string AddressOf(HttpRequest request)
    {
        var isHttps = request.IsHttps || request.Headers["X-Forwarded-Proto"] == "https";
        string?[] hosts = [request.Headers["X-Forwarded-Host"], request.Host.Value];
        return Array.Find(hosts, host => host is not null && Authority().IsMatch(host)) is { } found
            ? $"{(isHttps ? "https" : "http")}://{found}/"
            : "URL";
    }

    [GeneratedRegex(@"^([A-Za-z0-9._-]{1,253}|\[[0-9A-Fa-f:.]{2,45}\])(:[0-9]{1,5})?\z")]
    private static partial Regex Authority();
}
