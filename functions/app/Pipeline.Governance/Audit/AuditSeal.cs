namespace Pipeline.Governance;

/// <summary>
/// Puts the batches that were written since the previous seal in one order, which numbers their records. It also has all that the next
/// seal starts from, so that closed chains cost nothing.
/// </summary>
/// <param name="Number">Its position among the seals, starting at 1.</param>
/// <param name="Previous">The hash of the seal before it; in the first seal, that of the legacy log's last record.</param>
/// <param name="Legacy">The end of the legacy log at the first seal. The records up to there keep their numbers.</param>
/// <param name="After">The number of the last record before its own.</param>
/// <param name="Batches">Its batches, oldest first.</param>
/// <param name="Chains">How many chains have been started.</param>
/// <param name="Open">The sealed ends of the chains that can still grow.</param>
internal sealed record AuditSeal(
    long Number, string Previous, LegacyEnd Legacy, long After, IReadOnlyList<SealedBatch> Batches, long Chains,
    IReadOnlyList<ChainHead> Open)
{
    /// <summary>The number of its last record.</summary>
    public long Last() => After + Batches.Sum(batch => (long)batch.Records);
}

/// <summary>A batch as a seal has found it.</summary>
/// <param name="Chain">Its chain.</param>
/// <param name="Batch">Its position in the chain.</param>
/// <param name="Records">How many records it has. One that was already missing counts as one record.</param>
/// <param name="Hash">The hash that it must have, or <see cref="HashedObjects.Unknown"/> if it was already corrupt.</param>
internal sealed record SealedBatch(long Chain, long Batch, int Records, string Hash);

/// <summary>The log as of a seal.</summary>
/// <param name="Newest">That seal.</param>
/// <param name="Unsaved">The seals up to it that the store has not accepted, as when it is full. Their numbering is provisional.</param>
internal sealed record SealedLog(Hashed<AuditSeal> Newest, IReadOnlyList<Hashed<AuditSeal>> Unsaved);
