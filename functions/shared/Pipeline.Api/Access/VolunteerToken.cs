using Microsoft.AspNetCore.Http;

namespace Pipeline.Api;

/// <summary>Reads a volunteer's token from a request.</summary>
internal static class VolunteerToken
{
    /// <summary>The token's own header. App Service authentication takes a bearer token for its own, and may reject it.</summary>
    public const string Header = "x-pipeline-token";

    private const string Bearer = "Bearer ";
    private const int MaxLength = 512;

    /// <summary>The token in <see cref="Header"/>, or else in <c>Authorization</c>; null if there is none.</summary>
    public static string? Of(HttpRequest request)
    {
        var token = request.Headers[Header].ToString();
        if (token.Length == 0 && request.Headers.Authorization.ToString() is var value
            && value.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
            token = value[Bearer.Length..];
        return token.Trim() is { Length: > 0 and <= MaxLength } trimmed ? trimmed : null;
    }
}
