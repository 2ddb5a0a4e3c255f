using System.Collections.Concurrent;
using System.Text;
using BitFaster.Caching;
using BitFaster.Caching.Lru;

namespace Pipeline.Storage;

/// <summary>
/// Tells names apart on a file system that does not. Those of Windows and macOS open <c>sales</c> when asked for <c>Sales</c>, and macOS
/// also ignores how an accent is encoded. Only a folder's listing shows how its entries are spelled.
/// </summary>
/// <remarks>Listings are cached and learn of this process's writes, so a large folder is not listed for each of its files.</remarks>
internal static class ExactNames
{
    // An entry that is deleted and created again can be missing from one listing.
    private const int MaxListings = 3;

    private static readonly Lock s_creating = new();

    private static readonly ICache<string, ConcurrentDictionary<string, string>> s_listings =
        new ConcurrentLruBuilder<string, ConcurrentDictionary<string, string>>()
            .WithCapacity(4096).WithExpireAfterWrite(TimeSpan.FromMinutes(1)).Build();

    /// <summary>Finds the first part of a path that leads to an entry with another spelling; null if there is none.</summary>
    /// <param name="top">The folder in which the path starts.</param>
    /// <param name="path">The path, with '/' between its segments. It need not exist.</param>
    public static NameConflict? FindConflict(string top, string path)
    {
        var folder = top;
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var entry = Path.Combine(folder, name);
            if (!IsCached(folder, name) && !Path.Exists(entry)) return null;
            if (FindConflictIn(folder, name) is { } conflict) return conflict;
            folder = entry;
        }

        return null;
    }

    /// <summary>Records a file or folder that this process has just created.</summary>
    public static void Add(string entry)
    {
        var (folder, name) = (Path.GetDirectoryName(entry)!, Path.GetFileName(entry));
        // Some file systems change the encoding of accents, so only a listing can confirm such a name.
        if (!Ascii.IsValid(name)) s_listings.TryRemove(folder);
        else if (s_listings.TryGet(folder, out var names)) names[name] = name;
    }

    /// <summary>Creates the missing folders of a path, unless one of those that exist has another spelling.</summary>
    public static NameConflict? CreateFolders(string top, string folders)
    {
        // Two writers must not both find a name free, and then share the folder of the first.
        lock (s_creating)
        {
            if (FindConflict(top, folders) is { } conflict) return conflict;
            var folder = top;
            foreach (var name in folders.Split('/', StringSplitOptions.RemoveEmptyEntries))
            {
                folder = Path.Combine(folder, name);
                if (Directory.Exists(folder)) continue;
                DurableFolder.Create(folder);
                Add(folder);
            }

            return null;
        }
    }

    /// <summary>Makes room for a path's dataset, if a deleted one has left its log under another spelling.</summary>
    public static void RemoveDeletedTwin(string datasets, string path)
    {
        lock (s_creating)
        {
            if (FindConflict(datasets, path.Split('/')[0]) is { } conflict) RemoveIfVacant(conflict.Entry);
        }
    }

    // Removes the folder of a dataset if it has only a vacant log. A file system that ignores case has no room for another spelling beside
    // that folder. Once the other spelling has the folder, a late write under the old spelling is rejected.
    private static void RemoveIfVacant(string folder)
    {
        var log = new DirectoryInfo(Path.Combine(folder, DeltaPath.Log));
        if (DirectoryListing.Names(folder) is not [DeltaPath.Log]) return;
        var files = log.GetFiles();
        var listed =
            files.Select(file => new ObjectInfo(DatasetFolders.Container, $"/{DeltaPath.Log}/{file.Name}", file.Length, "", default));
        if (!new LogFolder("", [.. listed]).IsVacant) return;
        // In this order, a crash leaves an interrupted deletion.
        foreach (var file in files.OrderBy(file => char.IsDigit(file.Name[0])).ThenBy(file => file.Name, StringComparer.Ordinal))
            PortableFile.Delete(file.FullName);
        DurableFolder.RemoveEmpty(log.FullName, upTo: Path.GetDirectoryName(folder)!);
    }

    private static bool IsCached(string folder, string name) =>
        s_listings.TryGet(folder, out var names) && names.GetValueOrDefault(name) == name;

    private static NameConflict? FindConflictIn(string folder, string name)
    {
        if (IsCached(folder, name)) return null;
        var entry = Path.Combine(folder, name);
        for (var listing = 0; listing < MaxListings; listing++)
        {
            var names = List(folder);
            if (names.Contains(name) || !Path.Exists(entry)) return null;
            if (names.Find(other => other.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } twin) return new(entry, twin);
        }

        return new NameConflict(entry, StoredName: null);
    }

    private static List<string> List(string folder)
    {
        var names = DirectoryListing.Names(folder);
        var cached = new ConcurrentDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var name in names) cached[name] = name;
        s_listings.AddOrUpdate(folder, cached);
        return names;
    }
}

/// <summary>A name that the file system takes for that of another entry.</summary>
/// <param name="Entry">The full path that ends with the name.</param>
/// <param name="StoredName">The other entry's name; null if it differs in more than case.</param>
internal sealed record NameConflict(string Entry, string? StoredName)
{
    public InvalidObjectNameException ToException(string container, string path)
    {
        var name = Path.GetFileName(Entry);
        var reason = StoredName is null
            ? $"this file system has '{name}' in another Unicode spelling. Choose another name, such as one without accents."
            : $"'{StoredName}' exists, and this file system cannot tell '{name}' from it. Write '{StoredName}', or choose another name.";
        return new InvalidObjectNameException($"'{path}' cannot be stored in container '{container}': {reason}");
    }
}
