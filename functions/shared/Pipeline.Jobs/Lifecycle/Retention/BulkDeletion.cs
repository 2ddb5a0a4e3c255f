using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Deletes the many small blobs that tasks exchange.</summary>
internal static class BulkDeletion
{
    private const int MaxConcurrency = 16;

    /// <summary>Deletes listed blobs, several at a time.</summary>
    public static async Task DeleteAllAsync(
        this IObjectStore store, IAsyncEnumerable<ObjectInfo> blobs, CancellationToken cancellationToken)
    {
        await foreach (var batch in blobs.Chunk(MaxConcurrency).WithCancellation(cancellationToken))
            await Task.WhenAll(batch.Select(blob => store.DeleteAsync(blob.Container, blob.Path, cancellationToken)));
    }
}
