using BitFaster.Caching.Lru;
using Microsoft.Extensions.Caching.Memory;

namespace Pipeline.Storage;

/// <summary>What an instance caches of the logs. All views of a <see cref="DeltaLog"/> share it.</summary>
internal sealed class LogCache : IDisposable
{
    // In data files: some hundred megabytes at most.
    private const long CachedFiles = 200_000;

    private readonly MemoryCache _latest = new(new MemoryCacheOptions { SizeLimit = CachedFiles });

    /// <summary>Evicts a table from the instance's other caches; see <see cref="Purge"/>.</summary>
    public Action<string>? OnPurge { get; set; }

    /// <summary>The names whose logs were vacant at the last probe. It only decides which requests the next probe begins with.</summary>
    public ConcurrentLru<string, bool> VacantNames { get; } = new(capacity: 10_000);

    /// <summary>Staged versions, by the path of their last commit, whose name is random.</summary>
    public ConcurrentLru<string, DeltaSnapshot> Staged { get; } = new(capacity: 32);

    /// <summary>The latest known version of a table, and the ETag of its entry. Another ETag means a deletion or an erasure.</summary>
    public LogProbe? Find(string dataset) => _latest.Get<LogProbe>(dataset);

    /// <summary>Caches a version, and returns it. No further entry tells that a deletion has ended, so a last mark is not cached.</summary>
    public DeltaSnapshot Add(DeltaSnapshot table, string etag)
    {
        if (table.State is NameState.Deleting { Mark.IsLast: true }) Purge(table.Dataset);
        else _latest.Set(
            table.Dataset, new LogProbe(table, etag, Next: null), new MemoryCacheEntryOptions { Size = table.Files.Count + 1 });
        return table;
    }

    public void Evict(string dataset) => _latest.Remove(dataset);

    /// <summary>Evicts a table that was deleted or whose history was erased, so that nothing of its files stays cached.</summary>
    public void Purge(string dataset)
    {
        Evict(dataset);
        OnPurge?.Invoke(dataset);
    }

    public void Dispose() => _latest.Dispose();
}
