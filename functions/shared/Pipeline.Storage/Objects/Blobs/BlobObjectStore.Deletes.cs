using Azure;
using Azure.Storage.Blobs.Models;

namespace Pipeline.Storage;

internal sealed partial class BlobObjectStore : IConditionalDeletes, IHierarchicalStore
{
    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        DeleteAsync(container, path, null, DeleteSnapshotsOption.IncludeSnapshots, ct);

    async Task<bool> IConditionalDeletes.DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct)
    {
        var actual = _restored.Actual(container, path, etag);
        if (await DeleteAsync(container, path, actual, DeleteSnapshotsOption.IncludeSnapshots, ct)) return true;
        // A restored blob that this process has not seen yet.
        return await FindAsync(container, path, ct) is { IsRestored: true } && _restored.Actual(container, path, etag) is var now
            && now != actual && await DeleteAsync(container, path, now, DeleteSnapshotsOption.IncludeSnapshots, ct);
    }

    async Task<List<string>> IHierarchicalStore.ListEmptyFoldersAsync(string container, CancellationToken ct)
    {
        // Every path starts with a folder, so an account with a hierarchical namespace has one for the first.
        if (await ((IFolderStore)this).ListFoldersAsync(container, "", ct) is not [var first, ..]) return [];
        if (await CollectAsync(Blobs(first).Take(1), container, first, ct) is not [var top] || !IsFolder(top.Metadata)) return [];
        var (folders, used) = (new List<string>(), new HashSet<string>());
        var paths = Blobs("").Select(blob => IsFolder(blob.Metadata) ? blob.Name : blob.Name[..(blob.Name.LastIndexOf('/') + 1)]);
        foreach (var path in await CollectAsync(paths.Where(path => path.Length > 0).Distinct(), container, "", ct))
        {
            if (path.EndsWith('/')) used.UnionWith(IHierarchicalStore.Above(path));
            else folders.Add(path);
        }

        return [.. folders.Except(used)];

        IAsyncEnumerable<BlobItem> Blobs(string prefix) =>
            Container(container).GetBlobsAsync(new GetBlobsOptions { Prefix = prefix, Traits = BlobTraits.Metadata }, ct);
    }

    // Delete Blob takes a folder only if it is empty, and only without the option for snapshots.
    Task IHierarchicalStore.DeleteFolderAsync(string container, string path, CancellationToken ct) =>
        DeleteAsync(container, path, null, DeleteSnapshotsOption.None, ct);

    private async Task<bool> DeleteAsync(string container, string path, string? etag, DeleteSnapshotsOption snapshots, CancellationToken ct)
    {
        var blob = Blob(container, path);
        if (Pause is not null) await Pause.WaitAsync(container, ct);
        try
        {
            return await blob.DeleteIfExistsAsync(snapshots, etag is null ? null : new() { IfMatch = new ETag(etag) }, ct);
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.ConditionNotMet || e.ErrorCode == "DirectoryIsNotEmpty")
        {
            return false;
        }
        catch (Exception e) when (IsOfService(e))
        {
            throw Failure(e, "deleted", container, path);
        }
    }
}
