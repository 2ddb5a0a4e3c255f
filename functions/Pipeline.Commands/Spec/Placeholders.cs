using System.Text.RegularExpressions;

namespace Pipeline.Commands;

/// <summary>Replaces <c>{name}</c> in arguments and paths. Braces around anything else stay, as in an awk program.</summary>
internal static partial class Placeholders
{
    public static bool IsName(string name) => Name().IsMatch(name) && name is not ("file" or "name" or "stem" or "task");

    /// <summary>The values for a task's file.</summary>
    public static Dictionary<string, string> OfFile(string path) => new()
    {
        // A program would take it for an option.
        ["file"] = path[0] == '-' ? $"./{path}" : path,
        ["name"] = Path.GetFileName(path),
        ["stem"] = Path.GetFileNameWithoutExtension(path),
    };

    /// <summary>Replaces them in one pass, so that a value is never read as a placeholder.</summary>
    public static string Fill(string text, Func<string, string?> valueOf) =>
        Placeholder().Replace(text, match => valueOf(match.Groups[1].Value) ?? match.Value);

    [GeneratedRegex(@"\{(\w+)\}")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^\w+\z")]
    private static partial Regex Name();
}
