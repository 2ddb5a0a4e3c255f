namespace Pipeline.Storage;

/// <summary>A store that can copy an object without sending its bytes through this process.</summary>
internal interface ICopyingStore
{
    /// <summary>Copies an object within a container, to a path that no other content is written to.</summary>
    /// <returns>False if this copy is not possible that way.</returns>
    /// <exception cref="ObjectNotFoundException">There is no such object.</exception>
    Task<bool> TryCopyAsync(string container, string source, string target, CancellationToken ct);
}

/// <summary>Copies objects of any store: on the server or by a link where it can, and otherwise as a stream.</summary>
internal static class ObjectCopies
{
    /// <summary>Copies an object that never changes.</summary>
    /// <exception cref="ObjectNotFoundException">There is no such object.</exception>
    public static async Task CopyAsync(this IObjectStore store, string container, string source, string target, CancellationToken ct)
    {
        if (await TryCopyAsync(store, container, source, target, ct)) return;
        await using var content = await store.OpenReadAsync(container, source, ct);
        await store.WriteIdenticalAsync(container, target, content, ct);
    }

    /// <summary>Copies an object by reading and writing it.</summary>
    /// <exception cref="ObjectNotFoundException">There is no such object.</exception>
    public static async Task StreamAsync(IObjectStore store, string container, string source, string target, CancellationToken ct)
    {
        await using var content = await store.OpenReadAsync(container, source, ct);
        await store.WriteAsync(container, target, content, WriteCondition.None, ct);
    }

    /// <summary>Copies an object to a local file, and returns the path of that file.</summary>
    /// <exception cref="ObjectNotFoundException">There is no such object.</exception>
    public static async Task<string> DownloadAsync(
        this IObjectStore store, string container, string path, string local, CancellationToken ct)
    {
        await using var content = await store.OpenReadAsync(container, path, ct);
        await using var copy = File.Create(local);
        await content.CopyToAsync(copy, ct);
        return local;
    }

    /// <inheritdoc cref="ICopyingStore.TryCopyAsync"/>
    public static Task<bool> TryCopyAsync(IObjectStore store, string container, string source, string target, CancellationToken ct) =>
        store is ICopyingStore copying ? copying.TryCopyAsync(container, source, target, ct) : Task.FromResult(false);
}
