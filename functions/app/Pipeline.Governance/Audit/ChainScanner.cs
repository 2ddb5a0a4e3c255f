using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>What has happened to a chain since a seal.</summary>
/// <param name="Sealed">Its end as of that seal.</param>
/// <param name="Batches">Its later batches, in their order.</param>
/// <param name="IsClosed">Whether no more can follow.</param>
internal sealed record ChainScan(ChainHead Sealed, IReadOnlyList<UnsealedBatch> Batches, bool IsClosed)
{
    public ChainHead Head => Batches is [.., var last] ? last.Head : Sealed;
}

/// <summary>A batch for the next seal.</summary>
/// <param name="Batch">What the seal stores of it.</param>
/// <param name="At">When it was written; never before its predecessor, even if the clock was set back.</param>
internal sealed record UnsealedBatch(SealedBatch Batch, DateTimeOffset At)
{
    public ChainHead Head => new(Batch.Chain, Batch.Batch, Batch.Hash, At);
}

/// <summary>Finds the batches that no seal has yet, checks their links, and closes the chains of processes that have gone.</summary>
internal sealed class ChainScanner(ChainStore chains, TimeProvider time)
{
    /// <summary>How long a chain stays open without a record. A wrong clock only makes a writer start its next chain early.</summary>
    public static readonly TimeSpan CloseAfter = ChainWriter.IdleTimeout * 1.5;

    /// <summary>Scans the chains that a seal has left open, and those that were started since.</summary>
    public async Task<ChainScan[]> ScanAsync(AuditSeal seal, CancellationToken ct)
    {
        var started = ConcurrentRequests.Range(seal.Chains, await chains.CountAsync(seal.Chains, ct));
        List<ChainHead> heads = [.. seal.Open, .. started.Select(chain => ChainHead.Empty(chain, DateTimeOffset.MinValue))];
        var ends = await ConcurrentRequests.SelectAsync(heads, head => chains.FindLastAsync(head, ct), ct);
        var positions = heads.Zip(ends, (head, end) => ConcurrentRequests.Range(head.Batch, end).Select(number => (head.Chain, number)))
            .SelectMany(chain => chain).ToList();
        var links = (await ConcurrentRequests.SelectAsync(positions, at => ReadLinkAsync(at.Chain, at.number, ct), ct))
            .ToLookup(link => link.Chain);
        return await ConcurrentRequests.SelectAsync(heads, head => CloseIfIdleAsync(Check(head, [.. links[head.Chain]]), ct), ct);
    }

    private async Task<Link> ReadLinkAsync(long chain, long number, CancellationToken ct)
    {
        if (await chains.FindAsync(chain, number, ct) is not { Value: var batch, Hash: var hash })
            return new Link(chain, number, Records: 1, HashedObjects.Unknown, Previous: null, At: null);
        var at = batch.Records is [.., var last] ? last.At : (DateTimeOffset?)null;
        return hash == HashedObjects.Unknown
            ? new Link(chain, number, Math.Max(1, batch.Records.Count), hash, Previous: null, At: null)
            : new Link(chain, number, batch.Records.Count, hash, batch.Previous, at);
    }

    // A batch that is already missing or changed is sealed too, with a hash that it does not have, so that every read reports it.
    private ChainScan Check(ChainHead head, List<Link> links)
    {
        var isClosed = links is [.., { Records: 0 }];
        var batches = new List<UnsealedBatch>();
        var at = head.At;
        foreach (var (index, link) in links.SkipLast(isClosed ? 1 : 0).Index())
        {
            var followsSeal = index > 0 || head.Hash == HashedObjects.Unknown || (link.Previous ?? head.Hash) == head.Hash;
            var hash = followsSeal ? links.ElementAtOrDefault(index + 1)?.Previous ?? link.Hash : HashedObjects.Unknown;
            if (link.At > at)
                at = link.At.Value;
            batches.Add(new UnsealedBatch(new SealedBatch(link.Chain, link.Number, Math.Max(1, link.Records), hash), at));
        }
        // The timeout of a chain that has no batch yet starts when it is first seen.
        var isNewAndEmpty = links.Count == 0 && head.At == DateTimeOffset.MinValue;
        return new ChainScan(isNewAndEmpty ? head with { At = time.GetUtcNow() } : head, batches, isClosed);
    }

    private async Task<ChainScan> CloseIfIdleAsync(ChainScan scan, CancellationToken ct)
    {
        // A time far in the future must not keep a chain open.
        var isIdle = (time.GetUtcNow() - scan.Head.At).Duration() >= CloseAfter;
        if (scan.IsClosed || !isIdle || scan.Head.Chain == LegacyLog.Chain)
            return scan;
        try
        {
            return scan with { IsClosed = await chains.TryCloseAsync(scan.Head, ct) };
        }
        catch (Exception e) when (e is StorageException or IOException)
        {
            return scan; // The next seal tries again.
        }
    }

    /// <summary>A batch without its content. One that is not intact has neither a predecessor nor a time.</summary>
    private sealed record Link(long Chain, long Number, int Records, string Hash, string? Previous, DateTimeOffset? At);
}
