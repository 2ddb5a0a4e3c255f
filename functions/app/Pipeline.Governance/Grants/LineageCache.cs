using System.Collections.Concurrent;
using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The part of the lineage that has been read so far.</summary>
internal sealed class AccessNodes
{
    /// <summary>What has each name now.</summary>
    public ConcurrentDictionary<string, AccessNode> Current { get; } = new();

    /// <summary>What each edge leads to.</summary>
    public ConcurrentDictionary<SourceRef, AccessNode> Resolved { get; } = new();
}

/// <summary>Lets queries of the same versions of the same tables share what they have read of those tables' ancestors.</summary>
/// <remarks>
/// A commit to one of the tables makes another key, so rows of a closed source are closed at once. A change to an ancestor gives the
/// tables no rows. It applies on this instance at once, and on others after <see cref="UserStore.KeptFor"/>, as a REVOKE does.
/// </remarks>
internal sealed class LineageCache(TimeProvider time)
{
    private readonly ConcurrentLru<string, Entry> _entries = new(capacity: 256);

    /// <summary>The nodes for the <see cref="DataUse.Versions"/> of a query.</summary>
    public AccessNodes Get(string versions, AccessRules rules)
    {
        if (_entries.TryGet(versions, out var entry) && ReferenceEquals(entry.Rules, rules)
            && time.GetElapsedTime(entry.CreatedAt) < UserStore.KeptFor)
            return entry.Nodes;
        entry = new Entry(new AccessNodes(), rules, time.GetTimestamp());
        _entries.AddOrUpdate(versions, entry);
        return entry.Nodes;
    }

    /// <summary>Evicts what depends on an object that this instance has written or deleted.</summary>
    public void Evict(string container, string path)
    {
        if (container is not (DatasetFolders.Container or "models" or "streams") || _entries.Count == 0) return;
        // A file outside any folder may be that of a schema.
        var subject = path.Split('/', 2) is [var name, _] ? $"{container}/{name}" : null;
        foreach (var (key, entry) in _entries)
        {
            if (subject is null || entry.Nodes.Current.ContainsKey(subject)) _entries.TryRemove(key, out _);
        }
    }

    private sealed record Entry(AccessNodes Nodes, AccessRules Rules, long CreatedAt);
}
