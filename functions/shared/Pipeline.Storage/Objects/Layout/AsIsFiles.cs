namespace Pipeline.Storage;

/// <summary>
/// Raw files of any type. A file whose extension is not that of a raw file is stored with a suffix, so that nothing converts the file, or
/// takes it for a part of a table. Specs name the file without the suffix.
/// </summary>
internal static class AsIsFiles
{
    public const string Suffix = ".as-is";

    /// <summary>The path under which a file is uploaded to stay unchanged.</summary>
    public static string StoredPath(string path) => DatasetFolders.IsFileByName(path) ? path : path + Suffix;

    /// <summary>The path by which specs and programs know a stored file.</summary>
    public static string PlainPath(string path) => path.EndsWith(Suffix, StringComparison.Ordinal) ? path[..^Suffix.Length] : path;

    /// <summary>The object that a spec's path stands for; null if there is none. If the container has the file both with and without the
    /// suffix, the newer one counts.</summary>
    public static async Task<ObjectInfo?> FindAsync(IObjectStore store, string path, CancellationToken ct)
    {
        var plain = await store.FindAsync(DatasetFolders.Container, path, ct);
        return DatasetFolders.IsFileByName(path) || !CanHaveSuffix(path)
            ? plain
            : Newest([plain, await store.FindAsync(DatasetFolders.Container, path + Suffix, ct)]);
    }

    /// <summary>A listing with one object for each plain path, in the order of those paths.</summary>
    public static IEnumerable<ObjectInfo> Distinct(IEnumerable<ObjectInfo> listed) => listed
        .GroupBy(file => PlainPath(file.Path), StringComparer.Ordinal).OrderBy(files => files.Key, StringComparer.Ordinal)
        .Select(files => Newest(files)!);

    private static ObjectInfo? Newest(IEnumerable<ObjectInfo?> files) => files.OfType<ObjectInfo>().MaxBy(file => file.LastModified);

    private static bool CanHaveSuffix(string path)
    {
        try
        {
            ObjectName.CheckPath(path + Suffix);
            return true;
        }
        catch (InvalidObjectNameException)
        {
            return false;
        }
    }
}
