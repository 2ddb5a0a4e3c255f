using Pipeline.Storage;

namespace Pipeline.Grid.Journaling;

/// <summary>The files of a shard's journals, <c>{shard}/journals/{id}</c>. A file is there before the log opens its journal.</summary>
/// <remarks>Every later write has a condition, so an instance acknowledges nothing once its file is sealed or deleted.</remarks>
internal sealed class JournalStore(IObjectStore store, string shard)
{
    private static readonly JournalFile s_deleted = JournalFile.Empty.Sealed();

    /// <returns>The file's ETag.</returns>
    public async Task<string> CreateAsync(string id, CancellationToken ct)
    {
        using var content = JournalFile.Empty.ToStream();
        return (await store.CommitAsync(GridFiles.Container, PathOf(id), content, ct)).ETag;
    }

    public async Task<JournalFile> ReadAsync(string id, CancellationToken ct) =>
        await store.TryReadAllAsync(GridFiles.Container, PathOf(id), ct) is { } bytes ? JournalFile.Parse(bytes) : s_deleted;

    /// <summary>Replaces the file of the caller's own journal, and returns its new ETag.</summary>
    /// <exception cref="JournalClosedException">It is sealed or deleted.</exception>
    public async Task<string> WriteAsync(string id, JournalFile file, string etag, CancellationToken ct)
    {
        while (true)
        {
            if (await TryWriteAsync(id, file, etag, ct) is { } written) return written;
            // It may have a write of the caller whose response was lost. An empty one was deleted, and created again by a late request.
            (var stored, etag) = await ReadVersionAsync(id, ct);
            if (stored.Header.IsSealed || stored.End == 0) throw new JournalClosedException();
        }
    }

    /// <summary>Reads a file and seals it, unless its instance writes in between.</summary>
    public async Task<JournalFile> TrySealAsync(string id, CancellationToken ct)
    {
        var (file, etag) = await ReadVersionAsync(id, ct);
        return file.Header.IsSealed || await TryWriteAsync(id, file.Sealed(), etag, ct) is null ? file : file.Sealed();
    }

    public Task DeleteAsync(string id, CancellationToken ct) => store.DeleteAsync(GridFiles.Container, PathOf(id), ct);

    /// <summary>Deletes the files of instances that died while they opened or closed a journal.</summary>
    public async Task DeleteLeftoversAsync(Func<Task<List<string>>> readOpenIds, CancellationToken ct)
    {
        if (store is not IConditionalDeletes deletes) return;
        // Listed first: a journal that is opened later has no entries in the listed version.
        var files = await store.ListAsync(GridFiles.Container, PathOf(""), ct).ToListAsync(ct);
        if (files.Count == 0) return;
        foreach (var file in files.ExceptBy((await readOpenIds()).Select(PathOf), file => file.Path))
            await deletes.DeleteIfMatchAsync(GridFiles.Container, file.Path, file.ETag, ct);
    }

    private string PathOf(string id) => $"{shard}/journals/{id}";

    // The content may be newer than the ETag. A write with that ETag then fails.
    private async Task<(JournalFile File, string ETag)> ReadVersionAsync(string id, CancellationToken ct) =>
        await store.FindAsync(GridFiles.Container, PathOf(id), ct) is { } found ? (await ReadAsync(id, ct), found.ETag) : (s_deleted, "");

    private async Task<string?> TryWriteAsync(string id, JournalFile file, string etag, CancellationToken ct)
    {
        using var content = file.ToStream();
        try
        {
            return (await store.WriteAsync(GridFiles.Container, PathOf(id), content, WriteCondition.IfMatch(etag), ct)).ETag;
        }
        catch (ConditionFailedException)
        {
            return null;
        }
    }
}
