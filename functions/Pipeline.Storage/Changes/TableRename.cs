namespace Pipeline.Storage;

/// <summary>
/// Renames a table. A table is a folder, so its files and its log are copied, and the old one is deleted. The rows keep their origins,
/// writers their positions, and versions their numbers. It may run twice.
/// </summary>
internal sealed class TableRename(IObjectStore store, DatasetCatalog datasets, TableCommitter tables)
{
    // Marks the new table as this run's. Unlike a commit's id, it outlives the log's cleanup.
    private const string AppId = "pipeline.rename/";

    /// <summary>Checks that nothing would be lost.</summary>
    /// <exception cref="StorageException">The table cannot be renamed, or the name is taken.</exception>
    public async Task CheckAsync(DeltaSnapshot table, string name, CancellationToken ct)
    {
        TableRules.EnsureWritable(table, new TableChange("CLONE") { Columns = [], View = ViewState.Of(table) });
        await ViewFiles.EnsureIsNoViewAsync(datasets.Relations, name, ct);
        if (await datasets.ExistsAsync(name, ct)) throw Taken(name);
        await datasets.Names.EnsureIsAvailableAsync(name, ct);
        var logged = table.Files.Keys.Concat(table.Removed.Keys).Select(key => DeltaPath.ToObject(table.Dataset, key.Path)).ToHashSet();
        var others = store.ListAsync(DatasetFolders.Container, $"{table.Dataset}/", ct).Select(file => file.Path).Where(path =>
            !logged.Contains(path) && !DatasetFolders.IsHiddenFile(path)
                && (!DatasetFolders.IsTableFile(path) || DatasetUploads.IsRenamed(path)));
        var obstacle = !TableRules.IsMaintained(table) || table.Files.Values.Any(file => file.DeletionVector is not null)
            ? "another program has written it"
            : await others.FirstOrDefaultAsync(ct) is { } other ? $"'{other}' is not part of the table, and would be lost" : null;
        if (obstacle is not null)
        {
            throw new StorageException($"Cannot rename dataset '{table.Dataset}': {obstacle}. "
                + "Copy its rows with CREATE TABLE … AS instead.");
        }
    }

    /// <summary>Renames a table, and returns the new one.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="tableId">Its id when the statement was planned.</param>
    /// <param name="name">Its new name.</param>
    /// <param name="run">Identifies the statement.</param>
    /// <param name="onCopied">Gets the new table before the old one is deleted.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">Somebody wrote to it meanwhile; it then keeps its name.</exception>
    public async Task<DeltaSnapshot> RenameAsync(
        string dataset, string tableId, string name, string run, Func<DeltaSnapshot, Task> onCopied, CancellationToken ct)
    {
        var copy = await datasets.Log.FindAsync(name, ct);
        if (copy?.Transactions.ContainsKey(AppId + run) != true)
        {
            var table = await datasets.Log.FindAsync(dataset, ct);
            copy = await CopyAsync(table?.Metadata.Id == tableId ? table : throw Changed(dataset), name, run, ct);
        }

        await onCopied(copy);
        var copied = copy.Transactions[AppId + run].Version;
        await tables.DeleteAsync(
            dataset, old => old?.IsDeleted == true || (old?.Metadata.Id == tableId && old.Version == copied), ct,
            CommitTracker.MarkCommitted);
        if ((await datasets.Log.FindAsync(dataset, ct))?.Metadata.Id != tableId) return copy;
        await tables.DeleteAsync(name, mine => mine?.Metadata.Id == copy.Metadata.Id && mine.Version == copied + 1, ct);
        throw Changed(dataset);
    }

    private async Task<DeltaSnapshot> CopyAsync(DeltaSnapshot table, string name, string run, CancellationToken ct)
    {
        // An earlier attempt holds the name already.
        var held = await datasets.Log.FindLastAsync(name, ct);
        if (held?.Transactions.ContainsKey(AppId + run) != true)
        {
            await CheckAsync(table, name, ct);
            if (held?.IsDeleted == true) await tables.DeleteAsync(name, other => other?.IsDeleted == true, ct);
        }
        else if (held.Transactions[AppId + run].Version != table.Version)
        {
            throw Changed(table.Dataset);
        }

        await datasets.Access.BeforeRenameAsync(table.Dataset, name, ct);
        var copy = new RenamedLog(store, datasets.Log, table, name, new DeltaTransaction { AppId = AppId + run, Version = table.Version });
        var live = table.Files.Keys.Select(key => key.Path).ToHashSet(StringComparer.Ordinal);
        var removed = table.Removed.Values.Where(file => !live.Contains(file.Path))
            .Select(file => new DeltaAdd { Path = file.Path, Size = file.Size ?? -1, Tags = file.Tags });
        await Concurrent.ForEachAsync(table.Files.Values, file => CopyAsync(table, file, name, copy.PathOf(file.Path), ct), ct);
        await Concurrent.ForEachAsync(removed, CopyIfRetainedAsync, ct);
        foreach (var setting in (string[])[DatasetPseudonyms.FileName, DatasetRetention.FileName])
        {
            if (await store.FindAsync(DatasetFolders.Container, $"{table.Dataset}/{setting}", ct) is { } file)
                await ObjectCopies.StreamAsync(store, DatasetFolders.Container, file.Path, $"{name}/{setting}", ct);
        }

        if (ViewIndex.IsView(table.Metadata)) await new ViewIndex(store).AddViewAsync(name, ct);
        else await new ViewIndex(store).AddTableAsync(name, ct);
        if (!await datasets.Names.CreateAsync(name, () => copy.TryClaimAsync(ct), ct)) throw Taken(name);
        return await copy.WriteAsync(ct);

        async Task CopyIfRetainedAsync(DeltaAdd file)
        {
            try
            {
                await CopyAsync(table, file, name, copy.PathOf(file.Path), ct);
            }
            catch (ObjectNotFoundException)
            {
                // It was vacuumed or erased, so its versions cannot be read under either name.
            }
        }
    }

    private async Task CopyAsync(DeltaSnapshot table, DeltaAdd file, string name, string path, CancellationToken ct)
    {
        var (source, target) = (DeltaPath.ToObject(table.Dataset, file.Path), DeltaPath.ToObject(name, path));
        // A copy that is still pending on the server has no bytes.
        if ((await store.FindAsync(DatasetFolders.Container, target, ct))?.Length != file.Size)
            await store.CopyAsync(DatasetFolders.Container, source, target, ct);
        if (FileOrigin.WriterOf(file) is null) return;
        await store.CopyAsync(DatasetFolders.Container, FileOrigin.ListOf(table.Dataset, source), FileOrigin.ListOf(name, target), ct);
    }

    /// <summary>The error for a new name that is in use.</summary>
    public static StorageException Taken(string name) =>
        new($"The dataset '{name}' already exists. Choose another name, or drop it first.") { Code = ErrorCodes.DuplicateTable };

    private static StorageException Changed(string dataset) =>
        new($"Write conflict: dataset '{dataset}' changed during the rename, so it keeps its name. Stop its writers, and try again.")
        {
            Code = ErrorCodes.WriteConflict,
        };
}
