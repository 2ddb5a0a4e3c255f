using System.Text.RegularExpressions;

namespace Pipeline.Commands;

/// <summary>
/// Replaces <c>{name}</c> in arguments and paths. Braces around anything else stay, as in an awk program, and so does a shell's
/// <c>${name}</c>.
/// </summary>
internal static partial class Placeholders
{
    public static bool IsName(string name) => Name().IsMatch(name) && name is not ("file" or "name" or "stem" or "task");

    /// <summary>The values for a task's file.</summary>
    public static Dictionary<string, string> OfFile(string path, CommandSpec spec)
    {
        var name = Path.GetFileName(path);
        // A program would take it for an option.
        var file = path[0] == '-' ? $"./{path}" : path;
        return new Dictionary<string, string>
        {
            ["file"] = file,
            ["name"] = name,
            ["stem"] = Path.GetFileNameWithoutExtension(path),
            ["file.dir"] = LocalFiles.Ancestors(file).LastOrDefault("."),
            ["file.match"] = MatchOf(name, Path.GetFileName(CommandPlan.Fill(spec.Each.File!, spec))),
        };
    }

    /// <summary>A glob for any value of a placeholder.</summary>
    public static string WildcardOf(string name) => name switch
    {
        "file" or "partition" => "**/*",
        "file.dir" => "**",
        _ => "*",
    };

    /// <summary>Replaces them in one pass, so that a value is never read as a placeholder.</summary>
    public static string Fill(string text, Func<string, string?> valueOf) =>
        Placeholder().Replace(text, match => valueOf(match.Groups["name"].Value) ?? match.Value);

    // A name without the text that its pattern has before the first wildcard and after the last.
    private static string MatchOf(string name, string pattern) =>
        pattern.Split('*', '?') is [var start, .., var end] && name.Length >= start.Length + end.Length
        && name.StartsWith(start, StringComparison.Ordinal) && name.EndsWith(end, StringComparison.Ordinal)
            ? name[start.Length..^end.Length]
            : name;

    [GeneratedRegex(@"(?<!\$)\{(?<name>[\w.]+)\}")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^\w+\z")]
    private static partial Regex Name();
}
