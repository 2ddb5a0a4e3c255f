namespace Pipeline.Storage;

/// <summary>Writes files through the connections that an operator has made writable. A file appears whole, or not at all.</summary>
internal sealed class ConnectionExports(DatasetCatalog catalog)
{
    private const int RangeBytes = 4 << 20;

    /// <exception cref="StorageException">The file may not be written.</exception>
    public async Task CheckAsync(ConnectedName file, CancellationToken ct)
    {
        var connections = catalog.Connections ?? throw new StorageException("This app has no connections.");
        if (connections.IsDatabase(file.Connection))
            throw new StorageException($"'{file.Connection}' is a PostgreSQL connection. To write to it, use a spec with 'sink'.");
        if (!connections.Get(file.Connection).IsWritable)
        {
            throw new StorageException($"Connection '{file.Connection}' is read-only. "
                + $"An operator allows exports with {StorageConnection.Section}__{file.Connection}__writable=true.");
        }

        ObjectName.CheckPath(file.Table, allowsColons: true);
        if (DatasetFolders.IsHiddenFile($"{file.Connection}/{file.Table}"))
            throw new StorageException($"Readers would not find '{file.Table}'. Use names that do not start with '_' or '.'.");
        if (await FindEnclosingAsync(file, ct) is var (table, marker))
            throw new StorageException($"'{table}' is {marker.Kind}. Export to another folder.");
    }

    /// <summary>Creates or replaces a file, and returns the new version.</summary>
    public async Task<ObjectInfo> WriteAsync(ConnectedName file, Stream content, CancellationToken ct)
    {
        await CheckAsync(file, ct);
        var (store, container, prefix) = ConnectionOf(file);
        return await store.WriteAsync(container, prefix + file.Table, content, WriteCondition.None, ct);
    }

    /// <summary>The current version of a file; null if there is none.</summary>
    public Task<ObjectInfo?> FindAsync(ConnectedName file, CancellationToken ct)
    {
        var (store, container, prefix) = ConnectionOf(file);
        return store.FindAsync(container, prefix + file.Table, ct);
    }

    /// <summary>Opens a version of a file. Reading fails if the file is replaced meanwhile.</summary>
    public Stream Open(ConnectedName file, ObjectInfo version) => new ObjectStream(ConnectionOf(file).Store, version, RangeBytes);

    // The request that fails names a folder that the user has never heard of.
    private async Task<(ConnectedName Table, TableMarker Marker)?> FindEnclosingAsync(ConnectedName file, CancellationToken ct)
    {
        try
        {
            return await new ConnectedTables(catalog, catalog.Log).FindEnclosingAsync(file, ct);
        }
        catch (StorageException e) when (e.IsUnavailable)
        {
            var message = $"'{file}' cannot be written, as its storage is unavailable. {e.Message}";
            throw new StorageException(message, e) { IsUnavailable = true, IsTransient = e.IsTransient, Code = e.Code };
        }
    }

    private StorageConnection ConnectionOf(ConnectedName file) =>
        (catalog.Connections ?? throw new StorageException("This app has no connections.")).Get(file.Connection);
}
