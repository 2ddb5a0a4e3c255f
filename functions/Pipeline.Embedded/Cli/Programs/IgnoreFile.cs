using Pipeline.Commands;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>
/// Names what does not travel with a folder. As in .gitignore, a pattern without a slash matches at any depth, a slash at its end matches
/// only folders, <c>!</c> includes again, and the last match decides.
/// </summary>
internal sealed class IgnoreFile(IEnumerable<string> lines)
{
    public const string Name = ".pipelineignore";

    private readonly List<Rule> _rules =
        [.. lines.Select(line => line.Trim()).Where(line => line is not ("" or ['#', ..])).Prepend(".git").Select(Parse)];

    public static IgnoreFile Read(string folder) =>
        new(File.Exists(Path.Combine(folder, Name)) ? PortableFile.ReadAllLines(Path.Combine(folder, Name)) : []);

    public bool Ignores(string path, bool isFolder) =>
        _rules.FindLast(rule => (isFolder || !rule.IsForFolders) && rule.Glob.IsMatch(path)) is { Includes: false };

    private static Rule Parse(string line)
    {
        // It would match nothing, and so send what the user means to keep.
        if (line.Contains('[', StringComparison.Ordinal))
            throw new InvalidDataException($"{Name} has no character classes. Write a line for each name in '{line}'.");
        var pattern = line.TrimStart('!').TrimEnd('/');
        var glob = new FileGlob(pattern.Contains('/', StringComparison.Ordinal) ? pattern : $"**/{pattern}") { IsExact = true };
        return new Rule(glob, Includes: line[0] == '!', IsForFolders: line[^1] == '/');
    }

    private sealed record Rule(FileGlob Glob, bool Includes, bool IsForFolders);
}
