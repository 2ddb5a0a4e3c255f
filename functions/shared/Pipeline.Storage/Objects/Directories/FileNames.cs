using System.Globalization;

namespace Pipeline.Storage;

/// <summary>Files in messages.</summary>
internal static class FileNames
{
    public const int MaxNamed = 3;

    /// <summary>Names the first few files, and counts the rest.</summary>
    public static string Some(IReadOnlyList<string> paths) => string.Join(", ", paths.Take(MaxNamed).Select(path => $"'{path}'"))
        + (paths.Count > MaxNamed ? string.Create(CultureInfo.InvariantCulture, $" and {paths.Count - MaxNamed} more") : "");
}
