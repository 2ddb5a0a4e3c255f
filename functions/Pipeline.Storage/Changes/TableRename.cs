namespace Pipeline.Storage;

/// <summary>
/// Renames a table. A table is a folder, so its files and its log are copied, and the old one is deleted. The rows keep their origins,
/// writers their positions, and versions their numbers. It may run twice.
/// </summary>
internal sealed class TableRename(IObjectStore store, DatasetCatalog datasets, TableCommitter tables)
{
    /// <summary>Checks that nothing would be lost.</summary>
    /// <exception cref="StorageException">The table cannot be renamed, or the name is taken.</exception>
    public async Task CheckAsync(DeltaSnapshot table, string name, CancellationToken ct)
    {
        TableRules.EnsureWritable(table, new TableChange("CLONE") { Columns = [], View = ViewState.Of(table) });
        await ViewFiles.EnsureIsNoViewAsync(datasets.Relations, name, ct);
        if (await datasets.ExistsAsync(name, ct)) throw Taken(name);
        await datasets.Names.EnsureIsAvailableAsync(name, ct);
        if (!TableCopy.IsPossible(table)) throw Impossible("another program has written it");
        if (await TableCopy.FindForeignFileAsync(store, table, ct) is { } other)
            throw Impossible($"'{other}' is not part of the table, and would be lost");

        StorageException Impossible(string obstacle) =>
            new($"Cannot rename dataset '{table.Dataset}': {obstacle}. Copy its rows with CREATE TABLE … AS instead.");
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
        if (!TableCopy.IsOf(copy, run))
        {
            var table = await datasets.Log.FindAsync(dataset, ct);
            copy = await CopyAsync(table?.Metadata.Id == tableId ? table : throw Changed(dataset), name, run, ct);
        }

        await onCopied(copy);
        var copied = copy.Transactions[TableCopy.AppId + run].Version;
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
        if (!TableCopy.IsOf(held, run))
        {
            await CheckAsync(table, name, ct);
            if (held?.IsDeleted == true) await tables.FinishDeletionAsync(held, ct);
        }
        else if (held.Transactions[TableCopy.AppId + run].Version != table.Version)
        {
            throw Changed(table.Dataset);
        }

        await datasets.Access.BeforeRenameAsync(table.Dataset, name, ct);
        return await new TableCopy(datasets, table, name, run).CopyAsync(ct);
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
