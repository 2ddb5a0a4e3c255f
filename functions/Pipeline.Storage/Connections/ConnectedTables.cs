namespace Pipeline.Storage;

/// <summary>Opens the tables that queries name as <c>CONNECTION:TABLE</c>.</summary>
internal sealed class ConnectedTables(DatasetCatalog catalog, DeltaLog log)
{
    /// <summary>Opens a database table, a Delta table, or Parquet or CSV files.</summary>
    /// <exception cref="StorageException">There is no such table, or it cannot be read.</exception>
    public async Task<DatasetSnapshot> FindAsync(ConnectedName name, DatasetVersion wanted, CancellationToken ct)
    {
        if (catalog.Databases is { } databases && databases.Has(name.Connection))
        {
            return wanted == new DatasetVersion(wanted.Name) ? await databases.FindAsync(name, ct)
                : throw new StorageException($"'{wanted.Name}' is a database table, which has no versions. Give only its name.");
        }

        var options = name.Table.Split('?', 2) is [_, var text] ? CsvSource.ParseOptions(text) : null;
        name = name with { Table = name.Table.Split('?')[0] };
        if (name.Table.Length == 0) throw new StorageException($"Name a table of the connection: '{name.Connection}:FOLDER'.");
        ObjectName.CheckPath(name.Table);
        var mount = ConnectedStore.MountOf(name);
        await CheckParentsAsync(name, ct);
        // A policy is found by the table's name, which options would change.
        if (options is not null && await IsTableAsync(name, ct))
            throw new StorageException($"'{name.Connection}:{name.Table}' is a Delta table or has a policy, so it takes no options.");
        var file = await FindFileAsync(name, ct);
        if (file is not null || await log.FindAsync(mount, ct) is null)
        {
            var files = file is null ? await ListFolderAsync(name, ct) : [file];
            if (wanted != new DatasetVersion(wanted.Name))
                throw new StorageException($"'{wanted.Name}' is a file or a folder of files, which has no versions. Give only its name.");
            if (!files.Exists(found => DatasetFolders.IsDataFile(found.Path)))
                return await CsvSource.DescribeAsync(catalog.Store, wanted.Name, files, options ?? TextOptions.None, ct);
            if (options is not null) throw new StorageException($"'{wanted.Name}' has Parquet files, which take no options.");
            if (file is not null) return await catalog.DescribeFolderAsync(wanted.Name, files, ct);
        }

        return await catalog.FindMountedAsync(wanted with { Name = mount }, ct) with { Name = wanted.Name };
    }

    /// <summary>The Delta table or the folder with a policy that a path lies in; null if there is none.</summary>
    public async Task<ConnectedName?> FindEnclosingAsync(ConnectedName name, CancellationToken ct)
    {
        var segments = name.Table.Split('/');
        for (var count = 0; count < segments.Length; count++)
        {
            var parent = name with { Table = string.Join('/', segments[..count]) };
            if (await IsTableAsync(parent, ct)) return parent;
        }

        return null;
    }

    private async Task<bool> IsTableAsync(ConnectedName folder, CancellationToken ct) =>
        await catalog.Store.ListAsync(DatasetFolders.Container, $"{ConnectedStore.MountOf(folder)}/{DeltaPath.Log}/", ct).AnyAsync(ct)
        || await catalog.Store.FindAsync(DatasetFolders.Container, $"{ConnectedStore.MountOf(folder)}/{DataUse.PolicyFile}", ct)
            is not null;

    // Reading a part of a table as a folder would bypass its log and its policy.
    private async Task CheckParentsAsync(ConnectedName name, CancellationToken ct)
    {
        if (await FindEnclosingAsync(name, ct) is not { } parent) return;
        throw new StorageException(parent.Table.Length == 0
            ? $"Connection '{name.Connection}' points at a table. Point it at the folder that contains the table."
            : $"'{name.Connection}:{name.Table}' is inside the table '{parent.Connection}:{parent.Table}'. "
                + "Name that table, and filter it with WHERE.");
    }

    // Spark gives such names to folders, too.
    private async Task<ObjectInfo?> FindFileAsync(ConnectedName name, CancellationToken ct)
    {
        var start = name.Table.LastIndexOf('/') + 1;
        var path = $"{ConnectedStore.MountOf(name with { Table = name.Table[..Math.Max(0, start - 1)] })}/{name.Table[start..]}";
        return DatasetFolders.IsDataFile(path) || CsvSource.Is(path)
            ? await catalog.Store.FindAsync(DatasetFolders.Container, path, ct)
            : null;
    }

    // So would reading several tables as one folder.
    private async Task<List<ObjectInfo>> ListFolderAsync(ConnectedName name, CancellationToken ct)
    {
        var (shown, files) = ($"{name.Connection}:{name.Table}", new List<ObjectInfo>());
        await foreach (var file in catalog.Store.ListAsync(DatasetFolders.Container, $"{ConnectedStore.MountOf(name)}/", ct))
        {
            var segments = file.Path.Split('/');
            if (Array.FindIndex(segments, segment => segment is DeltaPath.Log or DataUse.PolicyFile) is > 1 and var at)
                throw new StorageException(
                    $"'{shown}' is a folder of tables. Name one of them, such as '{shown}/{string.Join('/', segments[1..at])}'.");
            if (DatasetFolders.IsDataFile(file.Path) || (CsvSource.Is(file.Path) && file.Length > 0)) files.Add(file);
        }

        return files.Count > 0 ? files : throw new DatasetNotFoundException(
            $"Connection '{name.Connection}' has no Delta table, Parquet or CSV files in '{name.Table}'. "
            + "Check the folder's name, which is case-sensitive, and the connection's container.");
    }
}
