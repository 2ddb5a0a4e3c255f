namespace Pipeline.Storage;

/// <summary>An object in a folder which shows that the folder is more than its files.</summary>
/// <param name="Kind">What the folder is, as in "it is …".</param>
/// <param name="Name">How the object's path starts, from the folder.</param>
/// <param name="IsReadable">Whether the folder can be read as a table.</param>
internal sealed record TableMarker(string Kind, string Name, bool IsReadable)
{
    private static readonly TableMarker s_iceberg = new("an Iceberg table", "metadata/", IsReadable: false);

    private static readonly TableMarker[] s_all =
    [
        new("a Delta table", $"{DeltaPath.Log}/", IsReadable: true),
        s_iceberg,
        new("a Hudi table", ".hoodie/", IsReadable: false),
        new("a folder that has a policy", DataUse.PolicyFile, IsReadable: true),
    ];

    /// <summary>The marker of a mounted folder; null for a plain one.</summary>
    public static async Task<TableMarker?> FindAsync(IObjectStore store, string mount, CancellationToken ct)
    {
        var found = await Task.WhenAll(s_all.Select(marker => store.ListAsync(DatasetFolders.Container, $"{mount}/{marker.Name}", ct)
            .AnyAsync(file => marker.Matches(file.Path[(mount.Length + 1)..]), ct).AsTask()));
        return s_all.Where((_, i) => found[i]).FirstOrDefault();
    }

    /// <summary>The folder that an object marks, as the start of its path with a slash; null if it marks none.</summary>
    public static (string Folder, TableMarker Marker)? Of(string path)
    {
        for (var slash = path.IndexOf('/'); slash >= 0; slash = path.IndexOf('/', slash + 1))
        {
            var inside = path[(slash + 1)..];
            if (Array.Find(s_all, marker => marker.Matches(inside)) is { } found) return (path[..(slash + 1)], found);
        }

        return null;
    }

    /// <summary>The error for reading a table of this kind, or a part of it.</summary>
    public StorageException Unsupported(string table) => new(
        $"'{table}' is {Kind}, which cannot be read: its folder also has the files of earlier versions, and only its metadata tells "
        + "them apart. Export its rows to a Delta table, or to a new folder of Parquet files, with an engine that reads it.");

    // Any folder may be called metadata.
    private bool Matches(string path) => path.StartsWith(Name, StringComparison.Ordinal) && (Name.EndsWith('/') || path == Name)
        && (this != s_iceberg || path.EndsWith(".metadata.json", StringComparison.Ordinal)
            || path.EndsWith(".metadata.json.gz", StringComparison.Ordinal));
}
