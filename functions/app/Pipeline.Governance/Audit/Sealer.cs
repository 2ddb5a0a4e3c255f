using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Writes seals. Any instance may: of two that write the same seal at once, one loses and continues from the other's.</summary>
internal sealed class Sealer(ChainStore chains, SealStore seals, TimeProvider time)
{
    private const int MaxBatches = 1_000;

    private readonly ChainScanner _scanner = new(chains, time);

    /// <summary>Seals all acknowledged records. While no chain is open, that takes one request.</summary>
    public async Task SealAsync(CancellationToken ct)
    {
        if (seals.Known?.Value is { Open: [{ Chain: LegacyLog.Chain }] } idle && !await chains.ExistsAsync(idle.Chains + 1, ct))
            return;
        while (!await TrySaveAsync(await PlanAsync(ct), ct))
            ct.ThrowIfCancellationRequested();
    }

    /// <summary>Returns a log that has all acknowledged records before a number, even if the store accepts no writes.</summary>
    public async Task<SealedLog> SealForReadAsync(long? before, CancellationToken ct)
    {
        if (seals.Known is { Value.Number: > 0 } known && before <= known.Value.Last())
            return new SealedLog(known, []);
        while (true)
        {
            var plan = await PlanAsync(ct);
            try
            {
                if (await TrySaveAsync(plan, ct))
                    return plan with { Unsaved = [] };
            }
            catch (Exception e) when (e is StorageException or IOException)
            {
                return plan;
            }
        }
    }

    private async Task<bool> TrySaveAsync(SealedLog plan, CancellationToken ct)
    {
        foreach (var seal in plan.Unsaved)
        {
            if (!await seals.TryAddAsync(seal, ct))
                return false;
        }
        return true;
    }

    private async Task<SealedLog> PlanAsync(CancellationToken ct)
    {
        var newest = await seals.FindNewestAsync(ct);
        var scans = await _scanner.ScanAsync(newest.Value, ct);
        var chainCount = Math.Max(newest.Value.Chains, scans.Select(scan => scan.Head.Chain).DefaultIfEmpty().Max());
        if (chainCount == newest.Value.Chains && scans.All(scan => scan is { Batches: [], IsClosed: false }))
            return new SealedLog(newest, []);

        // The sort is stable, so each chain keeps its order.
        var chunks = scans.SelectMany(scan => scan.Batches).OrderBy(batch => batch.At).Chunk(MaxBatches).DefaultIfEmpty([]);
        var heads = scans.ToDictionary(scan => scan.Head.Chain, scan => scan.Sealed);
        var planned = new List<Hashed<AuditSeal>>();
        foreach (var chunk in chunks)
        {
            foreach (var batch in chunk)
                heads[batch.Batch.Chain] = batch.Head;
            var open = scans.Where(scan => !scan.IsClosed || heads[scan.Head.Chain] != scan.Head).Select(scan => heads[scan.Head.Chain]);
            var previous = newest.Value;
            newest = HashedObjects.Create(new AuditSeal(
                previous.Number + 1, newest.Hash, previous.Legacy, previous.Last(), [.. chunk.Select(batch => batch.Batch)], chainCount,
                [.. open]));
            planned.Add(newest);
        }
        return new SealedLog(newest, planned);
    }
}
