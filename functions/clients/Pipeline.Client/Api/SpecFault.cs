namespace Pipeline.Api;

/// <summary>A validation error in a submitted document.</summary>
/// <param name="Pointer">The location of the error: a JSON pointer (RFC 6901), empty for the whole document.</param>
/// <param name="Detail">What is wrong and how to fix it.</param>
public sealed record SpecFault(string Pointer, string Detail)
{
    /// <summary>Whether the document's JSON Schema tells it too, because a field is missing, unknown or not what it must be by itself.</summary>
    internal bool IsStructural { get; init; }

    /// <summary>One of <see cref="ErrorCodes"/>; null if none applies.</summary>
    internal string? Code { get; init; }

    /// <summary>The error for an exception, with its code and, by default, its message.</summary>
    internal static SpecFault From(string pointer, Exception cause, string? detail = null) =>
        new(pointer, detail ?? cause.Message) { Code = ErrorCodes.Of(cause) };
}
