namespace Pipeline;

/// <summary>Keeps keys and copies of data out of the Git repository that their folder may lie in.</summary>
internal static class GitIgnore
{
    public const string FileName = ".gitignore";

    private const string DefaultFolder = ".pipeline";
    private const string Heading = "# Pipeline's keys and data";

    private static readonly string[] s_appEntries =
    [
        "/keys.json", "/eventhubs.key", "/app.json", "/app.lock", "/backup.lock", "/taskhub-*.db*", "/triggers.db*", "/store/",
        "/eventhubs/", "/eventhubs.former-*/", "/query-copies/", "/passes/", "/reserve/", "/.backup/",
    ];

    /// <summary>Ignores what an app writes into its folder.</summary>
    public static void EnsureForApp(string root) => Ensure(root, s_appEntries);

    /// <summary>Ignores all of the default folder. Any other may also hold a user's files, so only the entries are ignored there.</summary>
    public static void Ensure(string path, IReadOnlyList<string> entries)
    {
        var folder = new DirectoryInfo(path);
        if (folder.Name == DefaultFolder) AddMissing(folder, ["*"]);
        else if (folder.Parent is { Name: DefaultFolder } parent) AddMissing(parent, ["*"]);
        else AddMissing(folder, entries);
    }

    private static void AddMissing(DirectoryInfo folder, IReadOnlyList<string> patterns)
    {
        var path = Path.Combine(folder.FullName, FileName);
        try
        {
            folder.Create();
            var lines = File.Exists(path) ? PortableFile.ReadAllLines(path) : [];
            var missing = patterns.Except(lines).ToList();
            if (missing.Count > 0) File.AppendAllText(path, $"{(lines.Length > 0 ? "\n" : "")}{Heading}\n{string.Join('\n', missing)}\n");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An app must still start on a full disk. The next start tries again.
        }
    }
}
