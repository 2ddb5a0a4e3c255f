using Microsoft.AspNetCore.Http;

namespace Pipeline.Uploads;

/// <summary>
/// The id that a client gives to the files of one upload, so that concurrent uploads to a dataset succeed or fail separately.
/// </summary>
internal static class UploadId
{
    /// <summary>For the API's documentation.</summary>
    public const string Description = "The id of the upload: 12 random lower-case hexadecimal digits.";

    /// <summary>The parameter <c>upload</c>; null if it is absent.</summary>
    /// <exception cref="SpecException">It is invalid.</exception>
    public static string? Read(IQueryCollection query) => query["upload"].ToString() is { Length: > 0 } id ? Check(id) : null;

    /// <summary>The id, if it is valid.</summary>
    /// <exception cref="SpecException">It is invalid.</exception>
    public static string Check(string id) => id.Length == 12 && id.All(char.IsAsciiHexDigitLower)
        ? id
        : throw new SpecException("", "'upload' must be 12 lower-case hexadecimal digits.", ProblemTypes.InvalidRequest);
}
