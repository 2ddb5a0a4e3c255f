using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>Paths with wildcards: <c>*</c>, <c>?</c> and <c>[a-z]</c> within a name, and <c>**</c> for any number of folders.</summary>
internal static partial class Glob
{
    /// <summary>Where the first wildcard of a path is; -1 if it has none.</summary>
    public static int IndexOfWildcard(string path) => Wildcard().Match(path) is { Success: true } first ? first.Index : -1;

    /// <summary>Matches the names that one segment of a glob stands for.</summary>
    /// <exception cref="FormatException">It is not valid.</exception>
    public static Regex ForName(string segment, RegexOptions options) => Compile(PatternOf(segment), options);

    /// <summary>Matches the paths that a glob stands for, and those in the folders that it stands for.</summary>
    /// <exception cref="FormatException">It is not valid.</exception>
    public static Regex ForPaths(string glob, RegexOptions options = RegexOptions.None)
    {
        var segments = glob.Split('/').Reverse().SkipWhile(segment => segment == "**").Reverse().DefaultIfEmpty("*");
        var pattern = string.Concat(segments.Select(segment => segment == "**" ? "(?:[^/]+/)*" : $"{PatternOf(segment)}/"));
        return Compile($"{pattern[..^1]}(?:/.*)?", options);
    }

    private static string PatternOf(string segment) =>
        string.Concat(Wildcard().Split(segment).Select((part, i) => i % 2 == 0 ? Regex.Escape(part) : part switch
        {
            "*" => "[^/]*",
            "?" => "[^/]",
            ['[', '!', _, _, ..] => $"[^/-[{part[2..].Replace(@"\", @"\\", StringComparison.Ordinal)}]",
            _ => part.Replace(@"\", @"\\", StringComparison.Ordinal),
        }));

    private static Regex Compile(string pattern, RegexOptions options)
    {
        try
        {
            return new Regex($@"\A{pattern}\z", RegexOptions.NonBacktracking | RegexOptions.Singleline | options);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new FormatException("Write ranges in ascending order: [0-9].", e);
        }
    }

    [GeneratedRegex(@"(\*|\?|\[[^\]/]+\])")]
    private static partial Regex Wildcard();
}
