namespace Pipeline.Storage;

/// <summary>
/// Renames a table outside BEGIN, as a transaction of one statement. A table is a folder, so its files and its log are copied, and the old
/// one is deleted. The rows keep their origins, writers their positions, and versions their numbers. It may run twice.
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

    /// <summary>Renames a table, and returns its new version.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="tableId">Its id when the statement was planned.</param>
    /// <param name="name">Its new name.</param>
    /// <param name="run">Identifies the statement.</param>
    /// <param name="onCopied">Gets the new table before the old one is deleted.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">Somebody wrote to it meanwhile; it then keeps its name.</exception>
    public async Task<long> RenameAsync(
        string dataset, string tableId, string name, string run, Func<DeltaSnapshot, Task> onCopied, CancellationToken ct)
    {
        var resumed = await EndEarlierAttemptsAsync(run, ct);
        if (await datasets.Log.FindAsync(name, ct) is var earlier && TableCopy.IsOf(earlier, run))
        {
            await RemoveOldAsync(dataset, tableId, earlier, run, ct);
            return earlier.Version;
        }

        var id = resumed?.Id ?? PrefixOf(run) + TransactionId.New()[IdempotencyKey.DigestLength..];
        try
        {
            var table = await datasets.Log.FindAsync(dataset, ct);
            if (table?.Metadata.Id != tableId) throw Changed(dataset);
            if (resumed is null) await CheckAsync(table, name, ct);
            var record = resumed ?? new TransactionRecord(id, (await AccessContext.FindUserAsync(ct))?.Name);
            record = await StageAsync(await tables.Transactions.StartJobAsync(record, run, ct), table, name, onCopied, ct);
            ReadWarnings.Add((await tables.Transactions.CommitAsync(record, ct)).Warnings);
            CommitTracker.MarkCommitted();
            return record.Find(dataset)!.Version + 1;
        }
        catch (StorageException e) when (e is ObjectNotFoundException or (not PartialCommitException and { IsTransient: false }))
        {
            await tables.Transactions.AbortAsync(id, hasNoCommit: true, ct);
            // Another attempt may have committed it.
            if (await datasets.Log.FindAsync(name, ct) is var other && TableCopy.IsOf(other, run)) return other.Version;
            if (e.Code == ErrorCodes.WriteConflict) throw other is null ? Changed(dataset) : Taken(name);
            throw;
        }
    }

    // Each attempt that starts over has a transaction of its own, so that a late cleanup cannot delete the copies of the next.
    private static string PrefixOf(string run) => IdempotencyKey.DigestOf(run);

    // Returns the transaction that this attempt can continue; null for none.
    private async Task<TransactionRecord?> EndEarlierAttemptsAsync(string run, CancellationToken ct)
    {
        foreach (var id in await datasets.Log.Transactions.ListByPrefixAsync(PrefixOf(run), ct))
        {
            if (await datasets.Log.Transactions.FindAsync(id, ct) is not { } record || record.RunningJob != run) continue;
            if (record.State == TransactionState.Open) return record;
            await tables.Transactions.AbortAsync(id, hasNoCommit: false, ct);
        }

        return null;
    }

    private async Task<TransactionRecord> StageAsync(
        TransactionRecord record, DeltaSnapshot table, string name, Func<DeltaSnapshot, Task> onCopied, CancellationToken ct)
    {
        var statement = tables.In(OpenTransaction.ForStatement(record));
        await statement.Staging!.RenameAsync(table.Dataset, name, ct, TableCopy.MarkOf(record.RunningJob!, table.Version));
        record = await statement.Staging.RunningAsync(ct);
        var copy = await statement.FindLogAsync(name, ct) ?? throw Changed(table.Dataset);
        if (record.Find(table.Dataset)!.Id != table.Metadata.Id) throw Changed(table.Dataset);
        await onCopied(copy);
        if (await TableCopy.SettingsOfAsync(store, table.Dataset, ct) is []) return record;
        var target = record.Find(name)! with { HasCopiedSettings = true };
        record = await datasets.Log.Transactions.TryWriteAsync(With(target), ct) ?? throw TransactionStore.Ended();
        await new TableCopy(datasets, table, name, record.Id).CopySettingsAsync(ct);
        return With(target with { Pseudonyms = await StagedLog.PseudonymsOfAsync(store, name, ct) });

        TransactionRecord With(StagedTable changed) => record with { Tables = [record.Find(table.Dataset)!, changed] };
    }

    // An earlier attempt has published the new table. Up to version 1.4, it did that before it marked the old one.
    private async Task RemoveOldAsync(string dataset, string tableId, DeltaSnapshot copy, string run, CancellationToken ct)
    {
        var old = await datasets.Log.FindStateAsync(dataset, ct);
        var copied = copy.Transactions[TableCopy.AppId + run].Version;
        if (old.Table?.Metadata.Id == tableId
            && !await tables.DeleteAsync(dataset, now => now.Table?.Metadata.Id == tableId && now.Table.Version == copied, ct))
        {
            await tables.DeleteAsync(
                copy.Dataset, now => now.Table?.Metadata.Id == copy.Metadata.Id && now.Table.Version == copied + 1, ct);
            throw Changed(dataset);
        }

        CommitTracker.MarkCommitted();
        if (old is NameState.Deleting deleting) await tables.Deletion.FinishAsync(deleting, ct);
    }

    /// <summary>The error for a new name that is in use.</summary>
    public static StorageException Taken(string name) =>
        new($"The dataset '{name}' already exists. Choose another name, or drop it first.") { Code = ErrorCodes.DuplicateTable };

    private static StorageException Changed(string dataset) => StorageException.WriteConflict(
        $"Write conflict: dataset '{dataset}' changed during the rename, so it keeps its name. Stop its writers, and try again.");
}
