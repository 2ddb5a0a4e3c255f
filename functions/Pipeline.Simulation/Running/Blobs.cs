using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Small whole blobs of a job's own.</summary>
internal static class Blobs
{
    public static Task<byte[]?> TryReadAsync(this IObjectStore store, string path, CancellationToken cancellationToken) =>
        store.TryReadAllAsync(JobFiles.Container, path, cancellationToken);

    public static Task WriteAsync(this IObjectStore store, string path, byte[] bytes, CancellationToken cancellationToken) =>
        store.WriteAsync(JobFiles.Container, path, new MemoryStream(bytes), WriteCondition.None, cancellationToken);

    /// <summary>Removes the blobs below a folder whose paths come before <paramref name="before"/> in ordinal order, all where that is
    /// null; but for those below <paramref name="keep"/>.</summary>
    public static Task RemoveAsync(
        this IObjectStore store, string folder, string? before, CancellationToken cancellationToken, string? keep = null)
    {
        var blobs = store.ListAsync(JobFiles.Container, folder, cancellationToken)
            .Where(blob => before is null || string.CompareOrdinal(blob.Path, before) < 0)
            .Where(blob => keep is null || !blob.Path.StartsWith(keep, StringComparison.Ordinal));
        return store.DeleteAllAsync(blobs, cancellationToken);
    }
}
