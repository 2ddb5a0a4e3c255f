namespace Pipeline.Storage;

/// <summary>Makes an earlier version of a table the latest, by a new commit.</summary>
internal sealed class TableRestore(IObjectStore store, DatasetCatalog catalog, TableCommitter tables)
{
    /// <summary>Restores the rows and the schema, and the positions of the incremental jobs that write the table.</summary>
    /// <exception cref="StorageException">There is no such version, or its files are no longer retained.</exception>
    public async Task<DeltaSnapshot?> RestoreAsync(DatasetVersion version, CancellationToken ct)
    {
        var wanted = await catalog.FindAsync(version, ct);
        // An owner who may not read the latest version may still replace it. None of its rows is read.
        AccessContext.Current?.Allow(DataUse.Dataset(version.Name));
        List<DataSource> sources = [.. TableLineage.Of(wanted.Metadata).Sources.Where(source => source.EndedAt is null)];
        var predecessors = TableLineage.Of((await tables.FindLogAsync(version.Name, ct))?.Metadata).Predecessors ?? [];
        sources.AddRange(predecessors.Where(table => table.EndedAt > TableLineage.Of(wanted.Metadata).Revision)
            .Select(table => new DataSource(DataUse.Dataset(table.Name), table.Id)));
        return await tables.CommitAsync(version.Name, async latest => latest is null
            ? throw new DatasetNotFoundException($"There is no dataset '{version.Name}'.")
            : await ChangeAsync(
                latest, await catalog.Log.ReadAsync(latest, new DatasetVersion(version.Name, wanted.Version), ct), sources, ct),
            ct, replacesAll: true);
    }

    private async Task<TableChange?> ChangeAsync(DeltaSnapshot latest, DeltaSnapshot past, List<DataSource> sources, CancellationToken ct)
    {
        var added = past.Files.Values.Where(file => !latest.Files.ContainsKey(file.Key)).ToList();
        var stored = await Concurrent.SelectAsync(
            added, file => store.FindAsync(DatasetFolders.Container, DeltaPath.ToObject(past.Dataset, file.Path), ct), ct);
        if (added.Zip(stored).Any(file => file.Second?.Length != file.First.Size))
        {
            throw new StorageException($"Cannot restore version {past.Version} of dataset '{past.Dataset}': some of its files are no "
                + "longer retained. Choose a later version.");
        }

        var isSameSchema = latest.Metadata.HasSchemaOf(past.Metadata);
        var change = new TableChange("RESTORE")
        {
            Added = added,
            Sources = sources,
            EndsSources = true,
            Removed = [.. latest.Files.Values.Where(file => !past.Files.ContainsKey(file.Key))],
            Columns = isSameSchema ? null : DatasetCatalog.SnapshotOf(past, []).Table("t").Columns,
            PartitionBy = past.Metadata.PartitionColumns,
            IsWhole = !isSameSchema,
            DeclaresTypes = DeclaredTypes.AreOf(past),
            IsValidated = isSameSchema && !TableRules.ForeignConstraints(latest).Except(TableRules.ForeignConstraints(past)).Any()
                && !TableConstraints.Of(latest).Except(TableConstraints.Of(past)).All.Any(),
            Transactions = [.. latest.Transactions.Values.Where(txn => txn.AppId.StartsWith(ReadPosition.Prefix, StringComparison.Ordinal))
                .Select(txn => txn with { Version = ReadPosition.Stored(past, txn.AppId) })
                .Where(txn => txn.Version != ReadPosition.Stored(latest, txn.AppId)),
                .. ReadRecord.Reset(latest, past),
                .. FileRecords.ReplaceAll(latest, FileRecords.Of(past).Values)],
        };
        var hasSameSources = TableLineage.Of(latest.Metadata).Sources.Where(source => source.EndedAt is null).SequenceEqual(sources);
        return isSameSchema && hasSameSources && change is { Added: [], Removed: [], Transactions: [] } ? null : change;
    }
}
