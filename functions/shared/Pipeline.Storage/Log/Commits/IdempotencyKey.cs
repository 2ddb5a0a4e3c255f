namespace Pipeline.Storage;

/// <summary>
/// Identifies a write that may be repeated after its table has been renamed or dropped. The table's entries stay in the name's log, and
/// keep a digest of their <c>txnId</c> when they are emptied, so the repetition finds its commit there.
/// </summary>
/// <param name="Dataset">The name that is written.</param>
/// <param name="Id">The commit's <c>txnId</c>.</param>
/// <param name="FirstEntry">The earliest entry of that name's log that can have the commit.</param>
internal sealed record IdempotencyKey(string Dataset, string Id, long FirstEntry)
{
    public const int DigestLength = 8;

    /// <summary>What an emptied entry keeps of an id. The id of a rename's transaction begins with the digest of its job.</summary>
    public static string DigestOf(string id) =>
        TransactionId.IsValid(id) || IsDigest(id) ? id[..DigestLength] : HexDigest.Of(id, DigestLength);

    /// <summary>Whether the commit is in a table that has lost the name since.</summary>
    public async Task<bool> IsInFormerTableAsync(IObjectStore store, DeltaLog log, CancellationToken ct)
    {
        var current = (await log.FindStoredStateAsync(Dataset, ct)).Table;
        return await IsBeforeAsync(store, log, current?.Layout.FirstEntry ?? long.MaxValue, ct);
    }

    /// <summary>Keeps a write from being repeated in the next table of the name, which begins at an entry.</summary>
    /// <exception cref="StorageException">An earlier table has the commit.</exception>
    public async Task EnsureIsNewAsync(IObjectStore store, DeltaLog log, long start, CancellationToken ct)
    {
        if (await IsBeforeAsync(store, log, start, ct))
            throw new StorageException($"This write has been committed to '{Dataset}', which was then renamed or dropped.");
    }

    private static bool IsDigest(string id) => id.Length == DigestLength && id.All(char.IsAsciiHexDigitLower);

    private async Task<bool> IsBeforeAsync(IObjectStore store, DeltaLog log, long end, CancellationToken ct)
    {
        if (end <= FirstEntry) return false;
        var digest = DigestOf(Id);
        var entries = (await DeltaLogListing.AllAsync(store, Dataset, ct)).AllEntries.Select(entry => entry.File)
            .Where(file => !file.IsCheckpoint && file.Version >= FirstEntry && file.Version < end).ToList();
        var matches = await Concurrent.SelectAsync(entries, async file => await log.Writer.DigestOfAsync(file.Path, ct) == digest, ct);
        return matches.Contains(true);
    }
}
