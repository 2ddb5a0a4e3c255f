using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Stores the seals, and finds the newest without listing all: an empty object in an index marks each block of them.</summary>
internal sealed class SealStore(IObjectStore store, LegacyLog legacy)
{
    private const string Index = "seal-index/";

    private readonly NumberedObjects _seals = new(store, "seals/");
    private volatile Hashed<AuditSeal>? _known;

    /// <summary>The newest seal that this process has seen; null before its first search.</summary>
    public Hashed<AuditSeal>? Known => _known;

    /// <summary>Finds the seal that the next one follows. Before the first, that is a seal 0 for the legacy log.</summary>
    public async Task<Hashed<AuditSeal>> FindNewestAsync(CancellationToken ct)
    {
        var known = _known is { Value.Number: > 0 } cached ? cached : null;
        var last = known is null ? await FindLastByIndexAsync(ct) : await _seals.FindLastAsync(known.Value.Number, ct);
        if (known?.Value.Number >= last)
            return known;

        // A corrupt seal keeps its position, so that reads report it, and its batches are sealed again.
        var intact = await FindIntactAsync(known?.Value.Number ?? 0, last, ct) ?? known ?? await CreateOriginAsync(ct);
        return _known = intact with { Value = intact.Value with { Number = last } };
    }

    /// <returns>Null if the seal is missing or corrupt.</returns>
    public async Task<Hashed<AuditSeal>?> FindAsync(long number, CancellationToken ct)
    {
        var found = await HashedObjects.FindAsync<AuditSeal>(store, _seals.PathOf(number), ct);
        var isIntact = found is { Hash: not HashedObjects.Unknown, Value: { Legacy: not null, Batches: not null, Open: not null } seal }
            && seal.Number == number;
        return isIntact ? found : null;
    }

    /// <returns>False if another instance has written a seal with its number.</returns>
    public async Task<bool> TryAddAsync(Hashed<AuditSeal> seal, CancellationToken ct)
    {
        if (!await HashedObjects.TryAddAsync(store, _seals.PathOf(seal.Value.Number), seal, ct))
            return false;
        _known = seal;
        if (long.DivRem(seal.Value.Number, NumberedObjects.BlockLength) is (var block, 0))
            await MarkAsync(block, ct);
        return true;
    }

    private async Task MarkAsync(long block, CancellationToken ct)
    {
        try
        {
            var path = string.Create(CultureInfo.InvariantCulture, $"{Index}{block:D9}");
            await store.WriteAsync(AuditLog.Container, path, new MemoryStream(), WriteCondition.IfAbsent, ct);
        }
        catch (Exception e) when (e is StorageException or IOException)
        {
            // A search then starts one block earlier.
        }
    }

    private async Task<long> FindLastByIndexAsync(CancellationToken ct)
    {
        var blocks = new Stack<long>([0]);
        await foreach (var mark in store.ListSortedAsync(AuditLog.Container, Index, ct))
        {
            if (int.TryParse(mark.Path.AsSpan(Index.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var block))
                blocks.Push(block);
        }
        foreach (var block in blocks)
        {
            if (await _seals.FindLastAsync(block * NumberedObjects.BlockLength, ct) is > 0 and var last)
                return last;
        }
        return 0;
    }

    private async Task<Hashed<AuditSeal>?> FindIntactAsync(long after, long last, CancellationToken ct)
    {
        for (var number = last; number > after; number--)
        {
            if (await FindAsync(number, ct) is { } seal)
                return seal;
        }
        return null;
    }

    private async Task<Hashed<AuditSeal>> CreateOriginAsync(CancellationToken ct)
    {
        var end = await legacy.FindEndAsync(ct);
        var head = new ChainHead(LegacyLog.Chain, end.Number, end.Hash, DateTimeOffset.UnixEpoch);
        return new(new AuditSeal(0, HashedObjects.Origin, end, end.Number, [], Chains: 0, [head]), end.Hash);
    }
}
