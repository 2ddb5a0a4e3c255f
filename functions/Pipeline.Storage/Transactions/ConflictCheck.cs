namespace Pipeline.Storage;

/// <summary>Decides whether a transaction's change to a table can follow what others have committed since, as in READ COMMITTED.</summary>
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

        foreach (var read in record.Reads.Where(read => read.Name == _table.Name)) await read.EnsureHoldsAsync(catalog.Log, latest, ct);
        var others = await catalog.Log.ActionsSinceAsync(latest, _checked, ct);
        if (others is null || await ConflictsAsync(latest, others, ct)) throw TransactionStore.Conflict(_table.Name);
        if (TableConstraints.Of(latest).Keys.Count > 0 && others.Any(action => action.Add?.DataChange == true))
        {
            var change = new TableChange("WRITE") { Added = commit.Added, Removed = commit.Replaced.ConvertAll(key => latest.Files[key]) };
            await new TableValidator(catalog.Store, catalog).CheckRowsAsync(latest, change, latest.Columns, ct);
        }

        _checked = latest.Version;
        return latest;
    }

    private async Task<bool> ConflictsAsync(DeltaSnapshot latest, IReadOnlyList<DeltaAction> others, CancellationToken ct)
    {
        // Two loads of one file conflict, and a renamed table would lose a position.
        var positions = others.Select(action => action.Txn?.AppId).OfType<string>().Where(app => !NameState.IsLock(app)).ToHashSet();
        if ((commit.Drops && positions.Count > 0) || commit.Actions.Any(action => positions.Contains(action.Txn?.AppId ?? ""))) return true;
        if (commit.Drops)
            return others.Any(action => action is { Add.DataChange: true } or { Remove.DataChange: true } or { MetaData: not null });
        if (commit.Replaces) return others.Any(action => action is not { Add: null, Remove: null, MetaData: null, Protocol: null });
        if (others.Any(action => action.Protocol is not null)) return true;
        if (others.Any(action => action.MetaData is not null))
        {
            var before = await catalog.Log.ReadAsync(latest, new DatasetVersion(_table.Name, _checked), ct);
            if (commit.Metadata is not null || !DiffersOnlyInLineage(before.Metadata, latest.Metadata)) return true;
        }

        if (others.All(action => action is { Add: null, Remove: null })) return false;
        return (commit.Metadata is { } own && !DiffersOnlyInLineage(own, latest.Metadata))
            || !commit.Replaced.TrueForAll(latest.Files.ContainsKey);
    }

    // Rows that were staged while a source was listed must not be committed after it has ended.
    private static bool DiffersOnlyInLineage(DeltaMetadata one, DeltaMetadata other) =>
        TableLineage.Of(one).Revision == TableLineage.Of(other).Revision
        && one.SchemaString == other.SchemaString && one.PartitionColumns.SequenceEqual(other.PartitionColumns)
        && one.Configuration.Except(other.Configuration).Concat(other.Configuration.Except(one.Configuration))
            .All(setting => setting.Key == TableLineage.Setting);
}
