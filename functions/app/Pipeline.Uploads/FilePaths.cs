using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>
/// Reads a file's path from a URL. <c>%2F</c> is a separator for generated clients, which send the path as one segment, and part of a value
/// in a folder such as <c>city=N%2FA</c>.
/// </summary>
internal static class FilePaths
{
    /// <summary>The path.</summary>
    /// <param name="request">The request.</param>
    /// <param name="routed">The route value: decoded once, except for <c>%2F</c>, so that <c>%252F</c> looks the same.</param>
    public static string Of(HttpRequest request, string routed)
    {
        if (routed.Contains('/', StringComparison.Ordinal))
        {
            var segments = routed.Split('/');
            return string.Join('/', segments.Select(
                (segment, i) => i < segments.Length - 1 && HivePartition.IsPartition(segment) ? segment : WithSlashes(segment)));
        }

        var raw = request.HttpContext.Features.Get<IHttpRequestFeature>()?.RawTarget?.Split('?')[0] ?? "";
        var decoded = Uri.UnescapeDataString(raw[(raw.LastIndexOf('/') + 1)..]);
        return WithSlashes(decoded) == WithSlashes(routed) ? decoded : WithSlashes(routed);
    }

    private static string WithSlashes(string path) => path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
}
