namespace Pipeline.Storage;

/// <summary>Checks a transaction's change to a table before its commit: the files, the keys, and any <see cref="Conflicts"/>.</summary>
internal sealed class ConflictCheck(DatasetCatalog catalog, TransactionRecord record, SquashedCommit commit)
{
    private readonly StagedTable _table = commit.Table;

    // The version up to which there is no conflict.
    private long _checked = commit.Table.Version;

    public SquashedCommit Commit => commit;

    /// <summary>Checks that the files which it adds are there, and have the pseudonyms that the table needs.</summary>
    /// <exception cref="StorageException">They are not, or have not.</exception>
    public async Task CheckFilesAsync(CancellationToken ct)
    {
        var found = await Concurrent.SelectAsync(
            commit.Added, file => catalog.Store.FindAsync(DatasetFolders.Container, DeltaPath.ToObject(_table.Name, file.Path), ct), ct);
        if (found.Contains(null) || await StagedLog.PseudonymsOfAsync(catalog.Store, _table.Name, ct) != _table.Pseudonyms)
            throw TransactionStore.Conflict(_table.Name);
    }

    /// <summary>Returns the latest version, which the change can follow. It waits for the locks of other transactions.</summary>
    /// <exception cref="StorageException">There is a conflict, or a key is no longer unique.</exception>
    public async Task<DeltaSnapshot> CheckLatestAsync(CancellationToken ct)
    {
        var latest = await catalog.Log.Locks.WaitAsync(_table.Name, ct);
        if (latest is null || latest.Metadata.Id != _table.Id) throw TransactionStore.Conflict(_table.Name);
        if (_table.IsReserved)
        {
            var view = await new StagedViews(catalog.Store, catalog.Log).VersionOfAsync(_table.Name, ct);
            return view == _table.View ? latest : throw TransactionStore.Conflict(_table.Name);
        }

        foreach (var read in record.Reads.Where(read => read.Name == _table.Name))
            await Conflicts.EnsureReadHoldsAsync(catalog.Log, read, latest, ct);
        var others = await Conflicts.SinceAsync(catalog.Log, latest, _checked, ct);
        if (await others.WithTransactionAsync(commit, ct)) throw TransactionStore.Conflict(_table.Name);
        if (TableConstraints.Of(latest).Keys.Count > 0 && others.HasAddedRows)
        {
            var change = new TableChange("WRITE") { Added = commit.Added, Removed = commit.Replaced.ConvertAll(key => latest.Files[key]) };
            await new TableValidator(catalog.Store, catalog).CheckRowsAsync(latest, change, latest.Columns, ct);
        }

        _checked = latest.Version;
        return latest;
    }
}
