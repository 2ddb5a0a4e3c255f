using Microsoft.AspNetCore.Http;

namespace Pipeline.Api;

/// <summary>Tells a download from a client that takes a query's rows as Arrow. The audit log records a download as an export.</summary>
internal static class Downloads
{
    /// <summary>The media type that such a client names in its header <c>Accept</c>.</summary>
    public const string Arrow = "application/vnd.apache.arrow.file";

    public static bool IsDownload(this HttpRequest request) => request.Query.TryGetValue("format", out var format)
        && !(string.Equals(format, "arrow", StringComparison.OrdinalIgnoreCase) && request.Headers.Accept == Arrow);
}
