using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>One of the <see cref="LoadOptions"/> for the files below a folder, which is stored as <c>leeds/date_order</c>.</summary>
/// <param name="Folder">The glob for the folder's path, in any letter case.</param>
/// <param name="Name">The option.</param>
/// <param name="Value">The option's value.</param>
internal sealed partial record FolderOption(Regex Folder, string Name, string Value)
{
    private int LiteralFolders { get; init; }

    /// <summary>Parses a stored option; null for an option of the whole table.</summary>
    /// <exception cref="FormatException">The folder is not valid.</exception>
    public static FolderOption? Parse(string key, string value)
    {
        var end = key.LastIndexOf('/');
        if (end < 0) return null;
        var folder = key[..end];
        if (folder.Split('/').Any(segment => segment is "" or "." or ".."))
            throw new FormatException("Write a path in the table's folder and the option, such as 'shops/leeds/date_order'.");
        return new FolderOption(Glob.ForPaths(folder, RegexOptions.IgnoreCase), key[(end + 1)..], value)
        {
            LiteralFolders = folder.Split('/').Count(segment => !segment.Contains('*')),
        };
    }

    /// <summary>The stored name of an option for the folder of a file.</summary>
    public static string NameFor(string file, string option) =>
        string.Join('/', FoldersOf(file, out _).Select(folder => GlobCharacter().Replace(folder, "?")).Append(option));

    /// <summary>The options that apply to a file, the most specific last.</summary>
    public static IEnumerable<FolderOption> Matching(IReadOnlyList<FolderOption> options, string file)
    {
        var folders = FoldersOf(file, out var isConnected);
        return from option in options
               let depth = Enumerable.Range(1, folders.Length).FirstOrDefault(end => PathsUpTo(end).Any(option.Folder.IsMatch))
               where depth > 0
               orderby depth, option.LiteralFolders
               select option;

        // Any folder behind a connection can be the source of a COPY INTO, so an option's path may begin in each.
        IEnumerable<string> PathsUpTo(int end) =>
            Enumerable.Range(0, isConnected ? end : 1).Select(start => string.Join('/', folders[start..end]));
    }

    private static string[] FoldersOf(string file, out bool isConnected)
    {
        var connected = ConnectedName.Parse(file);
        isConnected = connected is not null;
        return (connected?.Table ?? file).Split('/')[..^1];
    }

    [GeneratedRegex(@"[*\[\]]")]
    private static partial Regex GlobCharacter();
}
