using System.Globalization;

namespace Pipeline.Storage;

/// <summary>
/// The ETags that the files of a directory had as blobs. Stored documents refer to versions by ETag, so a restored object keeps its own
/// until it is written again.
/// </summary>
/// <param name="root">The store's directory.</param>
internal sealed class RestoredFiles(string root)
{
    /// <summary>The list, in the store's directory.</summary>
    public const string Path = ".store/restored";

    private Dictionary<string, string>? _etags;

    /// <summary>Writes the list for files that have the times and lengths of some blobs.</summary>
    public static void Write(string file, IEnumerable<ObjectInfo> blobs) =>
        File.WriteAllLines(file, blobs.Select(blob => $"{KeyOf(blob)} {blob.ETag}"));

    /// <summary>A file with its former ETag, if it has not changed since it was restored.</summary>
    public ObjectInfo Apply(ObjectInfo file) =>
        (_etags ?? Load()) is { Count: > 0 } etags && etags.TryGetValue(KeyOf(file), out var etag)
            ? file with { ETag = etag, IsRestored = true }
            : file;

    // Hashed, because a path may name a person who is erased later.
    private static string KeyOf(ObjectInfo file) => HexDigest.Of(
        string.Create(CultureInfo.InvariantCulture, $"{file.Container}/{file.Path} {file.Length} {file.LastModified.UtcTicks}"), 32);

    private Dictionary<string, string> Load()
    {
        var file = System.IO.Path.Combine(root, Path);
        return _etags = File.Exists(file)
            ? PortableFile.ReadLines(file).Select(line => line.Split(' ', 2)).Where(parts => parts.Length == 2)
                .ToDictionary(p => p[0], p => p[1])
            : [];
    }
}
