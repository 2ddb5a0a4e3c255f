namespace Pipeline.Api;

/// <summary>A problem type that the HTTP API can return.</summary>
/// <param name="Type">The problem's <c>type</c>: the URL of this description on the app.</param>
/// <param name="Statuses">The HTTP status codes it is returned with.</param>
/// <param name="Title">A short summary: the problem's <c>title</c>.</param>
/// <param name="Meaning">When it occurs.</param>
/// <param name="Advice">How to fix it.</param>
internal sealed record ProblemType(string Type, IReadOnlyList<int> Statuses, string Title, string Meaning, string Advice)
{
    /// <summary>The name of the problem type, for example <c>not-found</c>.</summary>
    public string Name => Type[ProblemTypes.Place.Length..];
}
