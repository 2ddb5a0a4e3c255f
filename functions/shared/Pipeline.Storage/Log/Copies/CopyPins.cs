using System.Text.Json;
using BitFaster.Caching.Lru;

namespace Pipeline.Storage;

/// <summary>
/// Stores and finds <see cref="CopyPin"/>s. It works beneath grants and policies, which apply to the paths of the copies.
/// </summary>
internal sealed class CopyPins(IObjectStore store)
{
    private const string Container = DatasetFolders.Container;

    // A scan asks for the same pin once for each file.
    private readonly ConcurrentLru<string, CopyPin> _cached = new(capacity: 16);

    /// <summary>The objects as they are stored, without the copies that are deferred.</summary>
    public IObjectStore Store => store;

    public static CopyPins Of(IObjectStore store) => store.Layer<DeferredCopyStore>()?.Pins ?? new CopyPins(store);

    /// <summary>Pins the originals of a table's files.</summary>
    public async Task AddAsync(string target, IEnumerable<(string Copy, string Original)> files, CancellationToken ct)
    {
        foreach (var source in files.OrderBy(file => file.Copy, StringComparer.Ordinal).GroupBy(file => file.Original.Split('/')[0]))
        {
            var paths = source.DistinctBy(file => file.Copy).ToDictionary(file => Below(file.Copy), file => Below(file.Original));
            var pin = JsonSerializer.SerializeToUtf8Bytes(new CopyPin(source.Key, target, paths), JsonSerializerOptions.Web);
            var link = new CopyLink(source.Key, target, CopyLink.IdOf(pin));
            await store.WriteJsonAsync(Container, link.Path(), link, JsonSerializerOptions.Web, ct);
            await store.WriteAsync(Container, link.PinPath(), new MemoryStream(pin), WriteCondition.None, ct);
            // The table may have been deleted meanwhile, and nobody would find the pin.
            if (!await ExistsAsync(link, ct)) await store.DeleteAsync(Container, link.PinPath(), ct);
        }
    }

    public async Task<bool> ExistsAsync(CopyLink link, CancellationToken ct) =>
        await store.FindAsync(Container, link.Path(), ct) is not null;

    /// <summary>The links whose paths start with a prefix, and that were written before a time.</summary>
    public async Task<List<CopyLink>> ListLinksAsync(string prefix, DateTimeOffset before, CancellationToken ct)
    {
        var listed = await store.ListAsync(Container, prefix, ct).Where(file => file.LastModified < before).ToListAsync(ct);
        var links = await Concurrent.SelectAsync(listed, file => store.TryReadJsonAsync<CopyLink>(Container, file.Path, ct), ct);
        return [.. links.OfType<CopyLink>()];
    }

    public Task<List<CopyLink>> LinksOfAsync(string target, CancellationToken ct) =>
        ListLinksAsync(CopyLink.PrefixOf(target), DateTimeOffset.MaxValue, ct);

    /// <summary>The pin at a path; null if it has been released.</summary>
    public async Task<CopyPin?> FindAsync(string path, CancellationToken ct)
    {
        if (_cached.TryGet(path, out var cached)) return cached;
        if (await store.TryReadJsonAsync<CopyPin>(Container, path, ct) is not { } pin) return null;
        return _cached.GetOrAdd(path, _ => pin with { Source = path.Split('/')[0] });
    }

    /// <summary>The pins that a table needs.</summary>
    public async Task<List<CopyPin>> ForAsync(string target, CancellationToken ct)
    {
        var pins = await Concurrent.SelectAsync(await LinksOfAsync(target, ct), link => FindAsync(link.PinPath(), ct), ct);
        return [.. pins.OfType<CopyPin>().Where(pin => pin.Target == target)];
    }

    /// <summary>The paths at which the bytes of a deferred copy may be.</summary>
    public async Task<List<string>> OriginalsOfAsync(string copy, CancellationToken ct) =>
    [
        .. from pin in await ForAsync(copy.Split('/')[0], ct)
           where pin.Files.ContainsKey(Below(copy))
           select $"{pin.Source}/{pin.Files[Below(copy)]}",
    ];

    /// <summary>The pins in a folder, each with its link and the time when it was written.</summary>
    public async Task<List<(CopyPin Pin, CopyLink Link, DateTimeOffset At)>> InAsync(string source, CancellationToken ct)
    {
        while (true)
        {
            var listed = await store.ListAsync(Container, $"{source}/{CopyLink.Folder}/", ct).ToListAsync(ct);
            var pins = await Concurrent.SelectAsync(listed, file => FindAsync(file.Path, ct), ct);
            // A pin that has just gone may have left its files to a new one.
            if (pins.Contains(null)) continue;
            return [.. listed.Zip(pins, (file, pin) =>
                (pin!, new CopyLink(source, pin!.Target, file.Path.Split('/')[2]), file.LastModified))];
        }
    }

    /// <summary>The files of a folder that must not be deleted.</summary>
    public async Task<HashSet<string>> PinnedInAsync(string source, CancellationToken ct) =>
        [.. (await InAsync(source, ct)).SelectMany(one => one.Pin.Originals())];

    /// <summary>The objects in a dataset's folder, without its pins and the files that only other tables have.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="table">Its latest version; null to leave out all pinned files.</param>
    /// <param name="ct">Cancels the listing.</param>
    public async Task<List<ObjectInfo>> ListOwnAsync(string dataset, DeltaSnapshot? table, CancellationToken ct) =>
        (await ListFolderAsync(dataset, table, ct)).Own;

    /// <summary>The result of <see cref="ListOwnAsync"/>, and the folder's pins with their times if they may hide a file.</summary>
    public async Task<(List<ObjectInfo> Own, List<(CopyPin Pin, DateTimeOffset At)> Pins)> ListFolderAsync(
        string dataset, DeltaSnapshot? table, CancellationToken ct)
    {
        while (true)
        {
            var files = await store.ListSortedAsync(Container, $"{dataset}/", ct).ToListAsync(ct);
            var listedPins = files.FindAll(file => CopyLink.IsPin(file.Path));
            if (files.RemoveAll(file => CopyLink.IsPin(file.Path)) == 0) return (files, []);
            var unknown = files.Select(one => one.Path).Where(DatasetFolders.IsTableFile).Except(table?.LoggedObjects() ?? []).ToHashSet();
            if (unknown.Count == 0) return (files, []);
            var pins = await Concurrent.SelectAsync(listedPins, pin => FindAsync(pin.Path, ct), ct);
            if (pins.Contains(null)) continue;
            unknown.IntersectWith(pins.SelectMany(pin => pin!.Originals()));
            files.RemoveAll(file => unknown.Contains(file.Path));
            return (files, [.. listedPins.Zip(pins, (file, pin) => (pin!, file.LastModified))]);
        }
    }

    private static string Below(string path) => path.Split('/', 2)[1];
}
