namespace Pipeline.Api;

/// <summary>An HTTP API error response: RFC 9457, <c>application/problem+json</c>.</summary>
/// <param name="Type">The problem type: the URL of its description on the app.</param>
/// <param name="Title">A short summary of the problem type.</param>
/// <param name="Status">The HTTP status code.</param>
/// <param name="Detail">What went wrong in this request, and how to fix it.</param>
/// <param name="Errors">All validation errors in the input; null if the problem is not caused by the input.</param>
public sealed record Problem(
    string Type,
    string Title,
    int Status,
    string Detail,
    IReadOnlyList<SpecFault>? Errors = null)
{
    /// <summary>The cause as a stable code, such as <c>unknown-table</c>; null if the type says all that is known.</summary>
    public string? Code { get; init; }
}
