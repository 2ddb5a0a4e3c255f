namespace Pipeline.Storage;

/// <summary>Opens the tables that queries name as <c>CONNECTION:TABLE</c>.</summary>
internal sealed class ConnectedTables(DatasetCatalog catalog, DeltaLog log)
{
    /// <summary>Opens a database table, a Delta table or a folder of Parquet files.</summary>
    /// <exception cref="StorageException">There is no such table, or it cannot be read.</exception>
    public async Task<DatasetSnapshot> FindAsync(ConnectedName name, DatasetVersion wanted, CancellationToken ct)
    {
        if (catalog.Databases is { } databases && databases.Has(name.Connection))
        {
            return wanted == new DatasetVersion(wanted.Name) ? await databases.FindAsync(name, ct)
                : throw new StorageException($"'{wanted.Name}' is a database table, which has no versions. Give only its name.");
        }

        if (name.Table.Length == 0) throw new StorageException($"Name a table of the connection: '{name.Connection}:FOLDER'.");
        ObjectName.CheckPath(name.Table);
        var mount = ConnectedStore.MountOf(name);
        await CheckParentsAsync(name, ct);
        if (await log.FindAsync(mount, ct) is null) await CheckFolderAsync(name, wanted, ct);
        return await catalog.FindMountedAsync(wanted with { Name = mount }, ct) with { Name = wanted.Name };
    }

    // Reading a part of a table as a folder would bypass its log and its policy.
    private async Task CheckParentsAsync(ConnectedName name, CancellationToken ct)
    {
        var segments = name.Table.Split('/');
        for (var count = 0; count < segments.Length; count++)
        {
            var parent = name with { Table = string.Join('/', segments[..count]) };
            var mount = ConnectedStore.MountOf(parent);
            if (await catalog.Store.ListAsync(DatasetFolders.Container, $"{mount}/{DeltaPath.Log}/", ct).AnyAsync(ct)
                || await catalog.Store.FindAsync(DatasetFolders.Container, $"{mount}/{DataUse.PolicyFile}", ct) is not null)
            {
                throw new StorageException(count == 0
                    ? $"Connection '{name.Connection}' points at a table. Point it at the folder that contains the table."
                    : $"'{name.Connection}:{name.Table}' is inside the table '{parent.Connection}:{parent.Table}'. "
                        + "Name that table, and filter it with WHERE.");
            }
        }
    }

    // So would reading several tables as one folder.
    private async Task CheckFolderAsync(ConnectedName name, DatasetVersion wanted, CancellationToken ct)
    {
        var (mount, hasData) = (ConnectedStore.MountOf(name), false);
        await foreach (var file in catalog.Store.ListAsync(DatasetFolders.Container, $"{mount}/", ct))
        {
            var segments = file.Path.Split('/');
            if (Array.FindIndex(segments, segment => segment is DeltaPath.Log or DataUse.PolicyFile) is > 1 and var at)
                throw new StorageException(
                    $"'{wanted.Name}' is a folder of tables. "
                    + $"Name one of them, such as '{wanted.Name}/{string.Join('/', segments[1..at])}'.");
            hasData |= DatasetFolders.IsDataFile(file.Path);
        }

        if (!hasData)
            throw new DatasetNotFoundException($"Connection '{name.Connection}' has no Delta table or Parquet files in '{name.Table}'. "
                + "Check the folder's name, which is case-sensitive, and the connection's container.");
        if (wanted != new DatasetVersion(wanted.Name))
            throw new StorageException($"'{wanted.Name}' is a folder of Parquet files, which has no versions. Give only its name.");
    }
}
