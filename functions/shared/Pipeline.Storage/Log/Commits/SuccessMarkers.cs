namespace Pipeline.Storage;

/// <summary>The <c>_SUCCESS</c> markers that other writers have put into a dataset's folders.</summary>
/// <remarks>
/// Pipeline writes that marker too, after its own commits. Its marker says nothing of another writer's files, so it has a content, whose
/// length tells it apart in a listing. The time of a marker that it overwrites is saved.
/// </remarks>
internal sealed class SuccessMarkers
{
    private static readonly byte[] s_ownContent = "Committed by Pipeline.\n"u8.ToArray();

    private readonly Dictionary<string, DateTimeOffset> _times = new(StringComparer.Ordinal);

    /// <summary>Whether an object is a marker, of any writer.</summary>
    public static bool Is(string path) => path.EndsWith($"/{DatasetFolders.SuccessMarker}", StringComparison.Ordinal);

    /// <summary>Writes Pipeline's own marker, which starts the dataset's subscribers.</summary>
    public static async Task WriteAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        if (await FindAsync(store, dataset, ct) is { } earlier && !IsOwn(earlier))
            await store.WriteJsonAsync(DatasetFolders.Container, SavedPath(dataset), earlier.LastModified, null, ct);

        using var content = new MemoryStream(s_ownContent, writable: false);
        await store.WriteAsync(DatasetFolders.Container, PathOf(dataset), content, WriteCondition.None, ct);
    }

    /// <summary>Looks the marker up, so that a writer need not do that after its commit.</summary>
    public static Task<ObjectInfo?> FindAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        store.FindAsync(DatasetFolders.Container, PathOf(dataset), ct);

    /// <summary>Writes Pipeline's marker in one request, if the folder still has the one that was found.</summary>
    public static async Task ReplaceAsync(IObjectStore store, string dataset, ObjectInfo? found, CancellationToken ct)
    {
        var condition = WriteCondition.IfUnchanged(found?.ETag);
        var isReplaced = (found is null || IsOwn(found))
            && await store.TryWriteAsync(DatasetFolders.Container, PathOf(dataset), s_ownContent, condition, ct) is not null;
        if (!isReplaced) await WriteAsync(store, dataset, ct);
    }

    /// <summary>Finds the markers in the listing of a dataset's folder.</summary>
    public static async Task<SuccessMarkers> ReadAsync(
        IObjectStore store, string dataset, IReadOnlyDictionary<string, ObjectInfo> listing, CancellationToken ct)
    {
        var markers = new SuccessMarkers();
        foreach (var marker in listing.Values.Where(file => Is(file.Path) && !IsOwn(file)))
            markers._times[marker.Path[..^DatasetFolders.SuccessMarker.Length]] = marker.LastModified;
        if (listing.ContainsKey(SavedPath(dataset)) && !markers._times.ContainsKey($"{dataset}/")
            && await store.FindJsonAsync<DateTimeOffset>(DatasetFolders.Container, SavedPath(dataset), null, ct) is var (saved, _))
            markers._times[$"{dataset}/"] = saved;
        return markers;
    }

    /// <summary>The newest marker in the folder of a file, or in one above it; null if there is none.</summary>
    public SuccessMarker? Above(string path)
    {
        SuccessMarker? newest = null;
        for (var slash = path.IndexOf('/'); slash >= 0; slash = path.IndexOf('/', slash + 1))
        {
            var folder = path[..(slash + 1)];
            if (_times.TryGetValue(folder, out var time) && (newest is null || time >= newest.Time)) newest = new(folder, time);
        }

        return newest;
    }

    private static bool IsOwn(ObjectInfo marker) => marker.Length == s_ownContent.Length;

    private static string PathOf(string dataset) => $"{dataset}/{DatasetFolders.SuccessMarker}";

    private static string SavedPath(string dataset) => $"{dataset}/_imports/marker.json";
}

/// <summary>A <c>_SUCCESS</c> marker.</summary>
/// <param name="Folder">Its folder, with the slash.</param>
/// <param name="Time">When it was written.</param>
internal sealed record SuccessMarker(string Folder, DateTimeOffset Time)
{
    /// <summary>Whether a path is in its folder, or below it.</summary>
    public bool Covers(string path) => path.StartsWith(Folder, StringComparison.Ordinal);
}
