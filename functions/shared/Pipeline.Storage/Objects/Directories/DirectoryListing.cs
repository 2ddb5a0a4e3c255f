using System.IO.Enumeration;

namespace Pipeline.Storage;

/// <summary>The files below a directory in ordinal order of their paths, as Blob storage lists them.</summary>
internal static class DirectoryListing
{
    private static readonly EnumerationOptions s_everything = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    /// <summary>Lists the files whose path below a directory, with '/' between its segments, starts with a prefix.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="prefix">The prefix.</param>
    /// <param name="ct">Stops the listing.</param>
    /// <param name="isSorted">False for any order, in which the first file of a large folder comes at once.</param>
    public static IEnumerable<(string Path, FileInfo File)> Files(
        string directory, string prefix, CancellationToken ct, bool isSorted = true)
    {
        var folder = prefix[..(prefix.LastIndexOf('/') + 1)];
        return Walk(new DirectoryInfo(Path.Combine(directory, folder)), folder, prefix, [], isSorted, ct);
    }

    /// <summary>The names of the folders in a directory that start with a prefix.</summary>
    public static List<string> Folders(string directory, string prefix) =>
        [.. KeysOf(new DirectoryInfo(directory)).Where(key => key.EndsWith('/')).Order(StringComparer.Ordinal).Select(key => key[..^1])
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))];

    /// <summary>The names of a folder's files and folders; none if it does not exist.</summary>
    public static List<string> Names(string folder)
    {
        try
        {
            return [.. Directory.EnumerateFileSystemEntries(folder).Select(entry => Path.GetFileName(entry))];
        }
        catch (IOException e) when (IsMissing(e, folder))
        {
            return [];
        }
    }

    private static IEnumerable<(string Path, FileInfo File)> Walk(
        DirectoryInfo directory, string path, string prefix, HashSet<string> links, bool isSorted, CancellationToken ct)
    {
        Nesting.EnsureStack();
        var keys = KeysOf(directory);
        foreach (var key in isSorted ? keys.Order(StringComparer.Ordinal) : keys)
        {
            ct.ThrowIfCancellationRequested();
            var entryPath = path + key;
            if (!key.EndsWith('/'))
            {
                if (entryPath.StartsWith(prefix, StringComparison.Ordinal))
                    yield return (entryPath, new FileInfo(Path.Join(directory.FullName, key)));
                continue;
            }

            if (!entryPath.StartsWith(prefix, StringComparison.Ordinal) && !prefix.StartsWith(entryPath, StringComparison.Ordinal))
                continue;

            // A linked folder counts as its target's content, but a link back up must not be followed round and round.
            var entry = new DirectoryInfo(Path.Join(directory.FullName, key.AsSpan(..^1)));
            var target = entry.LinkTarget is null ? null : entry.ResolveLinkTarget(returnFinalTarget: true)?.FullName;
            if (target is not null && !links.Add(target)) continue;
            foreach (var found in Walk(entry, entryPath, prefix, links, isSorted, ct)) yield return found;
            if (target is not null) links.Remove(target);
        }
    }

    // A folder sorts as its name with the '/' that all paths below it have: "a.txt", "a/x", "a0".
    // This reads only the folder, and not the attributes of each file.
    private static IEnumerable<string> KeysOf(DirectoryInfo directory)
    {
        try
        {
            return new FileSystemEnumerable<string>(
                directory.FullName, (ref entry) => string.Concat(entry.FileName, entry.IsDirectory ? "/" : ""), s_everything);
        }
        catch (IOException e) when (IsMissing(e, directory.FullName))
        {
            return Enumerable.Empty<string>();
        }
    }

    // Windows has another error for a path that is a file.
    private static bool IsMissing(IOException error, string folder) =>
        error is DirectoryNotFoundException || File.Exists(Path.TrimEndingDirectorySeparator(folder));
}
