using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Stores and caches the <see cref="AccessRules"/>. Other instances see a change after <see cref="UserStore.KeptFor"/>.</summary>
internal sealed class GrantStore(IObjectStore store, TimeProvider time)
{
    private const string Path = "grants.json";
    private const int MaxBytes = 32 << 20;

    private static readonly AccessRules s_none = new();

    private readonly SharedRefreshes<string, AccessRules> _refreshes = new(time, UserStore.KeptFor);
    private readonly Lock _gate = new();
    private volatile Cached? _cached;

    public async ValueTask<AccessRules> GetAsync(CancellationToken ct) =>
        _cached is { } cached && time.GetElapsedTime(cached.At) < UserStore.KeptFor ? cached.Rules
            : await _refreshes.GetAsync(Path, () => ReadAsync(ct), ct);

    /// <summary>The rules as they are now. It is the same instance while they are unchanged.</summary>
    public async Task<AccessRules> ReadAsync(CancellationToken ct) => (await RefreshAsync(ct)).Rules;

    /// <summary>Changes the rules. After a write conflict, the change is made again to the new ones.</summary>
    public async Task ChangeAsync(Func<AccessRules, Task<AccessRules>> change, CancellationToken ct)
    {
        while (true)
        {
            var before = await RefreshAsync(ct);
            var after = await change(before.Rules);
            if (after == before.Rules) return;
            var json = JsonSerializer.SerializeToUtf8Bytes(after, StoredJson.Options);
            if (json.Length > MaxBytes)
                throw new StorageException($"The grants would exceed {ByteSize.Format(MaxBytes)}. Grant on schemas, and to groups.");
            await AuditScope.FlushAsync();
            try
            {
                var condition = before.ETag is { } etag ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent;
                await store.WriteAsync(UserStore.Container, Path, new MemoryStream(json), condition, ct);
                await RefreshAsync(ct);
                return;
            }
            catch (ConditionFailedException)
            {
                // Another change has succeeded, so this one follows at once.
            }
        }
    }

    private async Task<Cached> RefreshAsync(CancellationToken ct)
    {
        var current = new Cached(s_none, null, time.GetTimestamp());
        if (await store.FindAsync(UserStore.Container, Path, ct) is { } file)
        {
            if (_cached is { } known && known.ETag == file.ETag)
                current = known with { At = current.At };
            else if (await store.FindJsonAsync<AccessRules>(UserStore.Container, Path, StoredJson.Options, ct) is var (rules, etag))
                current = new Cached(rules.Dated(file.LastModified), etag, current.At);
        }

        lock (_gate)
        {
            // A slow read must not undo one that started later.
            if (_cached is null || _cached.At <= current.At) _cached = current;
        }

        return current;
    }

    private sealed record Cached(AccessRules Rules, string? ETag, long At);
}
