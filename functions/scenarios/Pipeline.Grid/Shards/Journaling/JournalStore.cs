using Pipeline.Storage;

namespace Pipeline.Grid.Journaling;

/// <summary>The files of a shard's journals, <c>{shard}/journals/{id}</c>. Instances find each other's by listing them.</summary>
internal sealed class JournalStore(IObjectStore store, string shard, TimeProvider time)
{
    // A journal with leases is written several times within it. To seal one is safe at any time, so the clocks need not agree.
    private static readonly TimeSpan s_expiry = TimeSpan.FromSeconds(20);

    public async Task<List<string>> ListAsync(CancellationToken ct) =>
        await store.ListAsync(GridFiles.Container, PathOf(""), ct).Select(file => file.Path[PathOf("").Length..]).ToListAsync(ct);

    /// <summary>Whether a journal's instance is taken for dead.</summary>
    public bool HasExpired(JournalHeader header) => time.GetUtcNow() - header.WrittenAt > s_expiry;

    /// <summary>Reads a file, and seals it if it has ended, unless its instance writes in between. Returns null if it is gone.</summary>
    public async Task<JournalFile?> ReadAsync(string id, Func<JournalHeader, bool> hasEnded, CancellationToken ct)
    {
        var file = await ReadAsync(id, ct);
        if (file is null || file.Header.IsSealed || !hasEnded(file.Header)) return file;
        if (await ReadVersionAsync(id, ct) is not var (latest, etag)) return null;
        if (latest.Header.IsSealed || !hasEnded(latest.Header)) return latest;
        // After a failed write, the entries may be in a newer version or in the log, which the caller reads next.
        return await TryWriteAsync(id, latest.Sealed(), WriteCondition.IfMatch(etag), ct) is null ? latest : latest.Sealed();
    }

    /// <summary>A file and its ETag; null if it is gone. The content may be newer, and a request with that ETag then fails.</summary>
    public async Task<(JournalFile File, string ETag)?> ReadVersionAsync(string id, CancellationToken ct) =>
        await store.FindAsync(GridFiles.Container, PathOf(id), ct) is { } found && await ReadAsync(id, ct) is { } file
            ? (file, found.ETag) : null;

    /// <returns>The file's new ETag; null if the condition does not hold.</returns>
    public async Task<string?> TryWriteAsync(string id, JournalFile file, WriteCondition condition, CancellationToken ct)
    {
        using var content = file.ToStream();
        try
        {
            return (await store.WriteAsync(GridFiles.Container, PathOf(id), content, condition, ct)).ETag;
        }
        catch (ConditionFailedException)
        {
            return null;
        }
    }

    /// <summary>Deletes a file of the caller's own.</summary>
    public Task DeleteAsync(string id, CancellationToken ct) => store.DeleteAsync(GridFiles.Container, PathOf(id), ct);

    /// <summary>Deletes a sealed file that the log has, unless a repeated request of its instance has created it again.</summary>
    public async Task DeleteMergedAsync(string id, JournalHeader merged, CancellationToken ct)
    {
        if (await ReadVersionAsync(id, ct) is ({ Header: { IsSealed: true } stored }, var etag) && stored.Write == merged.Write)
            await store.DeleteIfMatchAsync(GridFiles.Container, PathOf(id), etag, ct);
    }

    private string PathOf(string id) => $"{shard}/journals/{id}";

    private async Task<JournalFile?> ReadAsync(string id, CancellationToken ct) =>
        await store.TryReadAllAsync(GridFiles.Container, PathOf(id), ct) is { } bytes ? JournalFile.Parse(bytes) : null;
}
