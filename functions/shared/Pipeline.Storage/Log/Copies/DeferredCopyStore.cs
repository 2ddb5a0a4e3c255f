namespace Pipeline.Storage;

/// <summary>Reads a data file whose copy is deferred from its original. Listings show only what is stored.</summary>
internal sealed class DeferredCopyStore(IObjectStore inner) : StoreLayer(inner)
{
    public CopyPins Pins { get; } = new(inner);

    /// <summary>Whether a store defers copies. In a directory they are hard links, which cost nothing.</summary>
    public static bool Defers(IObjectStore store) =>
        store.Layer<DeferredCopyStore>() is not null && store.Innermost() is not DirectoryObjectStore;

    public override async Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        if (!MayBeDeferred(container, path)) return await Inner.FindAsync(container, path, ct);
        var found = await AtAnyPathAsync(path, at => Inner.FindAsync(container, at, ct), file => file?.Length > 0, ct);
        return found is null ? null : found with { Path = path };
    }

    public override Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) => MayBeDeferred(container, path)
        ? AtAnyPathAsync(path, at => Inner.OpenReadAsync(container, at, ct), _ => true, ct)
        : Inner.OpenReadAsync(container, path, ct);

    public override Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        MayBeDeferred(container, path)
            ? AtAnyPathAsync(path, at => Inner.ReadRangeAsync(container, at, offset, buffer, ifMatch, ct), count => count > 0, ct)
            : Inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct);

    public override Task<bool> TryCopyAsync(string container, string source, string target, CancellationToken ct) =>
        MayBeDeferred(container, source)
            ? AtAnyPathAsync(source, at => ObjectCopies.TryCopyAsync(Inner, container, at, target, ct), isCopied => isCopied, ct)
            : ObjectCopies.TryCopyAsync(Inner, container, source, target, ct);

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
