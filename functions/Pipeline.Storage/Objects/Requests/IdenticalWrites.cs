namespace Pipeline.Storage;

/// <summary>Writes objects whose path determines their content, such as those that are named by a checksum.</summary>
internal static class IdenticalWrites
{
    /// <summary>
    /// Writes or renews an object that other writers may be writing too. On Blob storage, the first writer to finish discards the blocks
    /// of the other writers, whose content then counts as written.
    /// </summary>
    public static async Task<ObjectInfo> WriteIdenticalAsync(
        this IObjectStore store, string container, string path, Stream content, CancellationToken ct)
    {
        try
        {
            return await store.WriteAsync(container, path, content, WriteCondition.None, ct);
        }
        catch (ConditionFailedException)
        {
            if (await store.FindAsync(container, path, ct) is { } written) return written;
            throw;
        }
    }
}
