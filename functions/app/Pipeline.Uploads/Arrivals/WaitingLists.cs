using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Reads and changes <see cref="UnloadedList"/>s, and caches the short ones whose files only wait.</summary>
/// <remarks>
/// Each delivery adds to its table's list, reads the list and empties it. A cached list is used only after a check of its ETag, or for a
/// conditional write, so an outdated one costs a request and changes no result. Errors may quote values, and so are never cached.
/// </remarks>
internal sealed class WaitingLists(IObjectStore store)
{
    private readonly ConcurrentLru<string, UnloadedList> _cached = new(capacity: 256);

    /// <summary>The stored list of a dataset.</summary>
    public async Task<UnloadedList> ReadAsync(string dataset, CancellationToken ct) => (await ReadShortAsync(dataset, int.MaxValue, ct))!;

    /// <summary>Stores other entries. Returns false if the list has changed since it was read.</summary>
    public async Task<bool> TryReplaceAsync(UnloadedList list, IReadOnlyList<UnloadedEntry> entries, CancellationToken ct) =>
        Cache(list.Dataset, await list.TryReplaceAsync(store, entries, ct)) is not null;

    /// <summary>Adds a file, unless the list has this version of the file or <see cref="NotifiedFiles.MaxFiles"/> entries.</summary>
    public async Task AddAsync(string dataset, UnloadedEntry entry, CancellationToken ct)
    {
        if (Find(dataset) is { } cached && !IsIn(cached) && await TryAddAsync(cached)) return;
        while (await ReadShortAsync(dataset, NotifiedFiles.MaxFiles, ct) is { } list)
        {
            if (IsIn(list) || await TryAddAsync(list)) return;
        }

        bool IsIn(UnloadedList list) => list.Entries.GetValueOrDefault(entry.Path)?.ETag == entry.ETag;

        Task<bool> TryAddAsync(UnloadedList list) =>
            TryReplaceAsync(list, [entry, .. list.Entries.Values.Where(other => other.Path != entry.Path)], ct);
    }

    /// <summary>Deletes a list that waits for exactly the files that were loaded. Any other list needs an inspection.</summary>
    /// <remarks>A file that came before its table, or when the list was full, has only a note. An inspection lists that file.</remarks>
    public async Task<bool> TryClearAsync(string dataset, IReadOnlySet<(string Path, string ETag)> loaded, CancellationToken ct)
    {
        if (loaded.Count is 0 or >= NotifiedFiles.MaxFiles) return false;
        return await TryDeleteAsync(Find(dataset)) || await TryDeleteAsync(await ReadShortAsync(dataset, NotifiedFiles.MaxFiles, ct));

        async Task<bool> TryDeleteAsync(UnloadedList? list) => list is not null && OnlyWaits(list)
            && loaded.SetEquals(list.Entries.Values.Select(entry => (entry.Path, entry.ETag))) && await TryReplaceAsync(list, [], ct);
    }

    private static bool OnlyWaits(UnloadedList list) => list.Entries.Values.All(entry => entry.IsWaiting);

    private async Task<UnloadedList?> ReadShortAsync(string dataset, int limit, CancellationToken ct) =>
        Cache(dataset, await UnloadedList.ReadShortAsync(store, dataset, limit, ct, Find(dataset)));

    private UnloadedList? Find(string dataset) => _cached.TryGet(dataset, out var list) ? list : null;

    private UnloadedList? Cache(string dataset, UnloadedList? list)
    {
        if (list is { Entries.Count: < NotifiedFiles.MaxFiles } && OnlyWaits(list)) _cached.AddOrUpdate(dataset, list);
        else _cached.TryRemove(dataset);
        return list;
    }
}
