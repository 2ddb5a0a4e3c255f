using BitFaster.Caching.Lru;

namespace Pipeline.Storage;

/// <summary>Finds what a dataset already holds, so that a new file can be read with its types and checked against it.</summary>
/// <remarks>A table's log has its columns. A plain folder's come from all of its footers, so they are cached: otherwise the cost of an
/// upload would be quadratic in its files.</remarks>
internal sealed class UploadTarget(IObjectStore store, DatasetListing listing, DatasetCatalog catalog)
{
    private readonly ClassicLru<(string Dataset, string? Upload), DatasetSnapshot?> _folders = new(capacity: 16);

    /// <summary>The dataset; null if there is none, or its files do not form a table.</summary>
    /// <param name="relations">The catalog of the request.</param>
    /// <param name="dataset">Its name.</param>
    /// <param name="upload">The id of the upload that asks, if any.</param>
    /// <param name="ct">Cancels the search.</param>
    public async Task<DatasetSnapshot?> FindAsync(RelationCatalog relations, string dataset, string? upload, CancellationToken ct)
    {
        if ((await relations.FindAsync(dataset, ct)).Table is { } table)
            return table.HasSchema ? DatasetCatalog.SnapshotOf(table) : null;
        if (_folders.TryGet((dataset, upload), out var cached)
            && (cached is null ? upload is not null : await ExistsAsync(relations, cached, ct)))
            return cached;
        var folder = await FindFolderAsync(dataset, null, ct);
        _folders.AddOrUpdate((dataset, upload), folder);
        return folder;
    }

    /// <summary>Checks a file that is about to become visible in a plain folder, where one bad file would make every query fail.</summary>
    /// <exception cref="SchemaMismatchException">Its types or partition folders do not match the other files.</exception>
    public async Task CheckAsync(RelationCatalog relations, string dataset, ObjectInfo file, ParquetFooter footer, CancellationToken ct)
    {
        if (MayBelongToTable(file) || await FindAsync(relations, dataset, null, ct) is not { } known)
            return;
        var columns = known.Columns.Where(column => !known.PartitionColumns.Contains(column.Name))
            .Select(column => (column.Name, column.Type));
        if (columns.SequenceEqual(footer.Columns.Select(column => (column.Name, column.Type)))
            && PartitionColumns.Read(dataset, [file]).Names.SequenceEqual(known.PartitionColumns))
            return;
        await CheckAgainstOthersAsync(dataset, file, footer, ct);
    }

    /// <summary>Checks a file against the footers of all others.</summary>
    /// <inheritdoc cref="CheckAsync" path="/exception"/>
    public async Task CheckAgainstOthersAsync(string dataset, ObjectInfo file, ParquetFooter footer, CancellationToken ct)
    {
        _folders.TryRemove((dataset, null));
        if (MayBelongToTable(file) || await FindFolderAsync(dataset, file.Path, ct) is not { } others)
            return;
        var (partitionColumns, values) = PartitionColumns.Read(dataset, [others.Files[0].Object, file]);
        DatasetSchema.Join(
            dataset, [.. await catalog.LoadAsync(others.Files, ct), new DatasetFile(file, values[1], footer)], partitionColumns);
    }

    // The files of a Delta table come before its log, and those of its earlier versions may have any schema.
    private static bool MayBelongToTable(ObjectInfo file) => DeltaPath.HasUuid(file.Path) || !DatasetFolders.IsDataFile(file.Path);

    private async Task<bool> ExistsAsync(RelationCatalog relations, DatasetSnapshot folder, CancellationToken ct)
    {
        var first = folder.Files[0].Object;
        var found = await relations.OnceAsync(folder.Name, first.Path, () => store.FindAsync(first.Container, first.Path, ct));
        return found?.ETag == first.ETag;
    }

    private async Task<DatasetSnapshot?> FindFolderAsync(string dataset, string? without, CancellationToken ct)
    {
        try
        {
            var files = (await listing.ReadFolderAsync(dataset, null, ct)).Where(file => file.Path != without).ToList();
            return files.Count == 0 ? null : await catalog.DescribeFolderAsync(dataset, files, ct);
        }
        catch (Exception e) when (e is SchemaMismatchException or CorruptParquetException or ConditionFailedException or ObjectNotFoundException)
        {
            return null; // It is being overwritten, or this upload may be what fixes it.
        }
    }
}
