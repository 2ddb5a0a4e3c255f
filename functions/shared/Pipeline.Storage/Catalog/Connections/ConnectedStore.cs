namespace Pipeline.Storage;

/// <summary>
/// Mounts storage connections, read-only, in the container of datasets: <c>lake:sales:orders/part-0.parquet</c> is the object
/// <c>sales/orders/part-0.parquet</c> of the connection <c>lake</c>. So a table in any folder is one path segment, like a dataset, and
/// logs, footers, tasks and policies need not know where it is. The connection's store rejects paths that would lead out of it.
/// </summary>
internal sealed class ConnectedStore(IObjectStore inner, StorageConnections connections)
    : IObjectStore, IObjectStoreLayer, ICopyingStore, IConditionalDeletes
{
    /// <inheritdoc/>
    public IObjectStore Inner => inner;

    /// <summary>The name under which a folder of a connection is mounted. A bar, which no path has, stands for a colon.</summary>
    public static string MountOf(ConnectedName folder) => $"{folder.Connection}:{folder.Table.Replace(':', '|').Replace('/', ':')}";

    /// <summary>The connection of a mounted object, and its path there.</summary>
    public static ConnectedName FileOf(string mounted)
    {
        var name = ConnectedName.Parse(mounted)!;
        if (name.Table.Split('/', 2) is not [var folder, var rest]) return name;
        return (name with { Table = folder.Replace(':', '/').Replace('|', ':') }).Below(rest);
    }

    /// <inheritdoc/>
    public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        return IsOfDatabase(container, path) ? Task.FromResult<ObjectInfo?>(null)
            : Resolve(container, path) is { } at ? FindMountedAsync(at)
            : inner.FindAsync(container, path, ct);

        async Task<ObjectInfo?> FindMountedAsync(Location at) =>
            await at.Store.FindAsync(at.Container, at.Path, ct) is { } found ? found with { Container = container, Path = path } : null;
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) =>
        Resolve(container, prefix) is { } at
            ? at.Store.ListAsync(at.Container, at.Path, ct).Select(
                f => f with { Container = container, Path = prefix + f.Path[at.Path.Length..] })
            : inner.ListAsync(container, prefix, ct);

    /// <inheritdoc/>
    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) =>
        Resolve(container, path) is { } at ? at.Store.OpenReadAsync(at.Container, at.Path, ct) : inner.OpenReadAsync(container, path, ct);

    /// <inheritdoc/>
    public Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        Resolve(container, path) is { } at
            ? at.Store.ReadRangeAsync(at.Container, at.Path, offset, buffer, ifMatch, ct)
            : inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct);

    /// <inheritdoc/>
    public Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
        NameOf(container, path) is { } name ? throw ReadOnly(name) : inner.WriteAsync(container, path, content, condition, ct);

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        NameOf(container, path) is { } name ? throw ReadOnly(name) : inner.DeleteAsync(container, path, ct);

    /// <inheritdoc/>
    public string? LocalPath(string container, string path) => IsOfDatabase(container, path) ? null
        : Resolve(container, path) is { } at ? at.Store.LocalPath(at.Container, at.Path)
        : inner.LocalPath(container, path);

    Task<bool> IConditionalDeletes.DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        NameOf(container, path) is { } name ? throw ReadOnly(name) : inner.DeleteIfMatchAsync(container, path, etag, ct);

    async Task<bool> ICopyingStore.TryCopyAsync(string container, string source, string target, CancellationToken ct) =>
        NameOf(container, source) is null && NameOf(container, target) is null
        && await ObjectCopies.TryCopyAsync(inner, container, source, target, ct);

    private static ConnectedName? NameOf(string container, string path) =>
        container == DatasetFolders.Container && path is not null ? ConnectedName.Parse(path) : null;

    private static InvalidObjectNameException ReadOnly(ConnectedName name) =>
        new($"Tables of connection '{name.Connection}' are read-only. Write to a dataset instead.");

    // A database has no objects, and so no policy either.
    private bool IsOfDatabase(string container, string path) =>
        NameOf(container, path) is { } name && connections.IsDatabase(name.Connection);

    private Location? Resolve(string container, string path)
    {
        if (NameOf(container, path) is null) return null;
        var (name, inside) = FileOf(path);
        var connection = connections.Get(name);
        return new Location(connection.Store, connection.Container, connection.Prefix + inside);
    }

    private sealed record Location(IObjectStore Store, string Container, string Path);
}
