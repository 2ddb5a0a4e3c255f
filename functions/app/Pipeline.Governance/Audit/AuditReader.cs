namespace Pipeline.Governance;

/// <summary>
/// Reads a page of the log, and verifies its seals against each other and its batches against their seals. Consecutive pages overlap
/// in a seal, so that all pages together verify every link.
/// </summary>
internal sealed class AuditReader(ChainStore chains, SealStore seals, LegacyLog legacy)
{
    public async Task<AuditPage> ReadAsync(SealedLog log, int top, long? before, CancellationToken ct)
    {
        var (total, legacyEnd) = (log.Newest.Value.Last(), log.Newest.Value.Legacy);
        var last = Math.Clamp(before - 1 ?? total, 0, total);
        var page = new Page(Math.Max(0, last - top), last);
        if (page.Last >= legacyEnd.Number)
            await ReadBatchesAsync(await ReadSealsAsync(log, page, ct), page, ct);
        if (page.After < legacyEnd.Number)
        {
            var (records, broken) = await legacy.ReadAsync(legacyEnd, page.After, Math.Min(page.Last, legacyEnd.Number), ct);
            page.Records.AddRange(records);
            page.Report(broken);
        }
        return new AuditPage(page.Records, page.Broken, page.After > 0 ? page.After + 1 : null);
    }

    /// <returns>The batches that have records of the page, newest first.</returns>
    private async Task<List<NumberedBatch>> ReadSealsAsync(SealedLog log, Page page, CancellationToken ct)
    {
        var batches = new List<NumberedBatch>();
        var start = await FindSealAfterAsync(log, page.Last, ct);
        var (expected, end) = (start.Hash, start.Value.Last());
        for (var number = start.Value.Number; number > 0 && (end > page.After || page.After == 0); number--)
        {
            var seal = await FindSealAsync(log, number, ct);
            if (seal?.Hash != expected || seal.Value.Last() != end)
                page.Report(Math.Max(1, end));
            if (seal is null)
                continue;
            batches.AddRange(Number(seal.Value).Where(batch => batch.Last > page.After && batch.After < Math.Min(end, page.Last)));
            (expected, end) = (seal.Value.Previous, Math.Min(end, seal.Value.After));
        }
        return batches;
    }

    private static IEnumerable<NumberedBatch> Number(AuditSeal seal)
    {
        var after = seal.Last();
        foreach (var batch in seal.Batches.Reverse())
            yield return new NumberedBatch(batch, after -= batch.Records);
    }

    // Binary search for the oldest seal that begins after a record, or else the newest.
    private async Task<Hashed<AuditSeal>> FindSealAfterAsync(SealedLog log, long record, CancellationToken ct)
    {
        var (found, low, high) = (log.Newest, 1L, log.Newest.Value.Number - 1);
        while (low <= high && found.Value.After > record)
        {
            var middle = low + ((high - low) / 2);
            Hashed<AuditSeal>? seal = null;
            for (var number = middle; seal is null && number <= high; number++)
                seal = await FindSealAsync(log, number, ct);
            if (seal?.Value.After <= record)
                low = seal.Value.Number + 1;
            else
                (found, high) = (seal ?? found, middle - 1);
        }
        return found;
    }

    private async Task<Hashed<AuditSeal>?> FindSealAsync(SealedLog log, long number, CancellationToken ct) =>
        log.Unsaved.FirstOrDefault(seal => seal.Value.Number == number) ?? await seals.FindAsync(number, ct);

    private async Task ReadBatchesAsync(List<NumberedBatch> batches, Page page, CancellationToken ct)
    {
        var stored = await ConcurrentRequests.SelectAsync(batches, one => chains.FindAsync(one.Sealed.Chain, one.Sealed.Batch, ct), ct);
        foreach (var (numbered, found) in batches.Zip(stored))
        {
            var (after, last) = (Math.Max(numbered.After, page.After), Math.Min(numbered.Last, page.Last));
            var isIntact = found is { Hash: not HashedObjects.Unknown }
                && (found.Hash, found.Value.Records.Count) == (numbered.Sealed.Hash, numbered.Sealed.Records);
            if (!isIntact)
                page.Report(last);
            if (found?.Value is not { } batch)
                continue;
            for (var number = Math.Min(last, numbered.After + batch.Records.Count); number > after; number--)
            {
                var record = batch.Records[(int)(number - numbered.After - 1)];
                page.Records.Add(new AuditRecord(number, record.At, batch.Region, record.Entry, batch.Previous));
            }
        }
    }

    /// <summary>A batch whose records follow the one with the number <paramref name="After"/>.</summary>
    private sealed record NumberedBatch(SealedBatch Sealed, long After)
    {
        public long Last => After + Sealed.Records;
    }

    /// <summary>The records after one number up to another, as far as they have been read.</summary>
    private sealed record Page(long After, long Last)
    {
        public List<AuditRecord> Records { get; } = [];

        public long? Broken { get; private set; }

        public void Report(long? broken)
        {
            if (Broken is null || broken > Broken)
                Broken = broken;
        }
    }
}
