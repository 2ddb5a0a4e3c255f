namespace Pipeline.Governance;

/// <summary>The records of one write to a chain. A batch without records closes its chain.</summary>
/// <param name="Chain">The chain.</param>
/// <param name="Number">Its position in the chain, starting at 1.</param>
/// <param name="Previous">The hash of the batch before it.</param>
/// <param name="Region">The region of the app that wrote it; null if unknown.</param>
/// <param name="Records">The records, oldest first.</param>
internal sealed record AuditBatch(long Chain, long Number, string Previous, string? Region, IReadOnlyList<BatchRecord> Records);

/// <summary>A decision, and when it was recorded.</summary>
internal sealed record BatchRecord(DateTimeOffset At, AuditEntry Entry);

/// <summary>The end of a chain.</summary>
/// <param name="Chain">The chain.</param>
/// <param name="Batch">The number of its last batch; 0 if it has none.</param>
/// <param name="Hash">The hash of that batch.</param>
/// <param name="At">When the chain was last active.</param>
internal sealed record ChainHead(long Chain, long Batch, string Hash, DateTimeOffset At)
{
    public static ChainHead Empty(long chain, DateTimeOffset at) => new(chain, 0, HashedObjects.Origin, at);

    /// <summary>The batch that follows.</summary>
    public AuditBatch Next(string? region, IReadOnlyList<BatchRecord> records) => new(Chain, Batch + 1, Hash, region, records);
}
