using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Documentation;

/// <summary>The Markdown files of the repository, in the order in which somebody might read them.</summary>
internal static class Documents
{
    /// <summary>The folder of the manual, with a slash at its end.</summary>
    public const string Manual = "functions/docs/";

    private static readonly string[] s_notSources = ["bin", "obj", "node_modules", "TestResults", ".git", ".pipeline"];

    // First the front door, then what is there to try, then the depths.
    private static readonly string[] s_order = ["README.md", "samples/", "infra/", "functions/"];

    /// <summary>The files of every type, without build output.</summary>
    public static IReadOnlyList<string> Files { get; } =
        [.. Below(new DirectoryInfo(Repository.Root)).Select(file => PathOf(file.FullName))];

    public static IReadOnlyList<string> All { get; } =
    [
        // What a template has is for the repository that it makes.
        .. Files.Where(file => Path.GetExtension(file) == ".md" && !file.Contains("/pipeline-app/", StringComparison.Ordinal))
            .OrderBy(file => Array.FindIndex(s_order, start => file.StartsWith(start, StringComparison.Ordinal)) is >= 0 and var place ? place : s_order.Length)
            .ThenBy(file => file, StringComparer.Ordinal),
    ];

    public static IReadOnlyList<MarkdownBlock> Blocks { get; } = [.. All.SelectMany(file => MarkdownBlock.Read(file, Text(file)))];

    /// <summary>The pages below a folder of the manual, such as <c>guides/</c>; by default, all of its pages.</summary>
    public static IEnumerable<string> InManual(string folder = "") =>
        All.Where(file => file.StartsWith(Manual + folder, StringComparison.Ordinal));

    /// <summary>Converts a full path to one below the repository, with forward slashes.</summary>
    public static string PathOf(string fullPath) => Path.GetRelativePath(Repository.Root, fullPath).Replace('\\', '/');

    public static string Text(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));

    private static IEnumerable<FileInfo> Below(DirectoryInfo folder) => folder.EnumerateFiles()
        .Concat(folder.EnumerateDirectories().Where(child => !s_notSources.Contains(child.Name) && child.LinkTarget is null).SelectMany(Below));
}
