using System.Text.RegularExpressions;

namespace Pipeline.Streams;

/// <summary>The names that streams may have: they are part of names of objects and routes.</summary>
internal static partial class StreamName
{
    /// <summary>What is wrong with a name; null where nothing is.</summary>
    public static string? Fault(string name) => Allowed().IsMatch(name) ? null
        : $"'{(name.Length > 80 ? name[..80] + "…" : name)}' is not a valid stream name: "
            + "use 1 to 64 letters, digits, '-' or '_', starting with a letter or digit.";

    [GeneratedRegex("^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$", RegexOptions.CultureInvariant)]
    private static partial Regex Allowed();
}
