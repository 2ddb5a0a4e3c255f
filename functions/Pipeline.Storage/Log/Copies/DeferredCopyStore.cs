namespace Pipeline.Storage;

/// <summary>Reads a data file whose copy is deferred from its original. Listings show only what is stored.</summary>
internal sealed class DeferredCopyStore(IObjectStore inner) : IObjectStore, IObjectStoreLayer, ICopyingStore, IConditionalDeletes
{
    public IObjectStore Inner => inner;

    public CopyPins Pins { get; } = new(inner);

    /// <summary>That layer of a store; null if it has none.</summary>
    public static DeferredCopyStore? Of(IObjectStore store)
    {
        while (store is IObjectStoreLayer layer and not DeferredCopyStore) store = layer.Inner;
        return store as DeferredCopyStore;
    }

    /// <summary>Whether a store defers copies. In a directory they are hard links, which cost nothing.</summary>
    public static bool Defers(IObjectStore store) => Of(store) is not null && store.Innermost() is not DirectoryObjectStore;

    public async Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        if (!MayBeDeferred(container, path)) return await inner.FindAsync(container, path, ct);
        var found = await AtAnyPathAsync(path, at => inner.FindAsync(container, at, ct), file => file?.Length > 0, ct);
        return found is null ? null : found with { Path = path };
    }

    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) => MayBeDeferred(container, path)
        ? AtAnyPathAsync(path, at => inner.OpenReadAsync(container, at, ct), _ => true, ct)
        : inner.OpenReadAsync(container, path, ct);

    public Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        MayBeDeferred(container, path)
            ? AtAnyPathAsync(path, at => inner.ReadRangeAsync(container, at, offset, buffer, ifMatch, ct), count => count > 0, ct)
            : inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct);

    public Task<bool> TryCopyAsync(string container, string source, string target, CancellationToken ct) => MayBeDeferred(container, source)
        ? AtAnyPathAsync(source, at => ObjectCopies.TryCopyAsync(inner, container, at, target, ct), isCopied => isCopied, ct)
        : ObjectCopies.TryCopyAsync(inner, container, source, target, ct);

    public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) =>
        inner.ListAsync(container, prefix, ct);

    public Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
        inner.WriteAsync(container, path, content, condition, ct);

    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) => inner.DeleteAsync(container, path, ct);

    public Task<bool> DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        inner.DeleteIfMatchAsync(container, path, etag, ct);

    public string? LocalPath(string container, string path) => inner.LocalPath(container, path);

    private static bool MayBeDeferred(string container, string path) =>
        container == DatasetFolders.Container && DatasetUploads.IsRewritten(path) && ConnectedName.Parse(path) is null;

    // A copy that the server is still making has no bytes.
    private async Task<T> AtAnyPathAsync<T>(string copy, Func<string, Task<T>> read, Func<T, bool> hasBytes, CancellationToken ct)
    {
        if (await TryAsync(copy) is (true, var stored)) return stored;
        foreach (var original in await Pins.OriginalsOfAsync(copy, ct))
        {
            if (await TryAsync(original) is (true, var pinned)) return pinned;
        }

        // The copy may just have been made, and its original deleted.
        return await read(copy);

        async Task<(bool, T)> TryAsync(string path)
        {
            try
            {
                var result = await read(path);
                return (hasBytes(result), result);
            }
            catch (ObjectNotFoundException)
            {
                return default;
            }
        }
    }
}
