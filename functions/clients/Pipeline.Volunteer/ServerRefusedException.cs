using System.Net;

namespace Pipeline.Embedded.Volunteer;

/// <summary>The server does not want what it was asked: asking again does not help.</summary>
/// <param name="status">What it answered.</param>
/// <param name="detail">Why, in its words.</param>
internal sealed class ServerRefusedException(HttpStatusCode status, string detail) : Exception(detail)
{
    public HttpStatusCode Status { get; } = status;

    /// <summary>Where the upload stands, if that is what it is about.</summary>
    public long? UploadOffset { get; init; }

    /// <summary>Whether the server does not know this volunteer or host, or has barred it.</summary>
    public bool IsOfIdentity => Status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;

    /// <summary>What to do if the server does not know the token; null for a ban, or a missing invitation.</summary>
    public string? AdviceFor(string folder) => Status == HttpStatusCode.Unauthorized
        ? $"Check --invitation, if you use one. If the project no longer recognises this host, remove {folder} to register again." : null;
}
