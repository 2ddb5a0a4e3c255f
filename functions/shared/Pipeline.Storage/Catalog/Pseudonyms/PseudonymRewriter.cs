using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Pseudonymises the rows that a dataset has already. One commit puts the new files in the place of the old ones, which go at once with all earlier versions.</summary>
public sealed class PseudonymRewriter(
    IObjectStore store, DatasetPseudonyms pseudonyms, PseudonymKeys keys, TableCommitter tables, DatasetListing listing, FooterReader footers, TimeProvider time)
{
    /// <summary>Marks a table whose pseudonymised columns have changed.</summary>
    internal const string AppId = "pipeline.pseudonyms";

    /// <summary>Says which columns are pseudonymised from now on, and that the rows there are not yet.</summary>
    /// <exception cref="SchemaMismatchException">The dataset has rows, and no such column.</exception>
    internal async Task SetAsync(string dataset, IReadOnlyList<string> columns, CancellationToken ct)
    {
        var known = await pseudonyms.FindAsync(dataset, ct);
        var checks = TableConstraints.Of(await tables.FindLogAsync(dataset, ct)).Checks;
        if (checks.FirstOrDefault(own => columns.Except(known.Columns, StringComparer.OrdinalIgnoreCase).Any(own.Reads)) is { } check)
        {
            throw new IncompatibleColumnsException(
                $"The constraint '{check.Name}' of dataset '{dataset}' would check pseudonyms instead of values. Drop it first.");
        }

        if (columns.Count > 0 && await FindTableAsync(dataset, ct) is { } table)
        {
            var snapshot = DatasetCatalog.SnapshotOf(table);
            if (!table.IsOfPipeline)
                throw new IncompatibleColumnsException($"Dataset '{dataset}' was created by another program, so its old versions cannot be removed. Write its rows to a new dataset with a job, pseudonymise that, and delete this one.");
            columns = [.. columns.Select(c => snapshot.Columns.FirstOrDefault(k => SqlNames.Same(k.Name, c))?.Name ?? c)];
            foreach (var column in columns)
            {
                DatasetPseudonyms.Check(column, dataset, snapshot.Columns);
                if (snapshot.PartitionColumns.Contains(column))
                    throw new IncompatibleColumnsException($"Dataset '{dataset}' is partitioned by '{column}', so folder names expose its values. Write its rows to a new dataset with different partitioning.");
            }
        }

        await pseudonyms.KeepAsync(dataset, new PseudonymColumns(columns, IsPending: true), ct);
        if (columns.Count > 0) await FenceAsync(dataset, ct);
    }

    // A writer that has read the earlier setting may be about to commit. It finds its entry taken, and reads the setting again.
    private async Task FenceAsync(string dataset, CancellationToken ct)
    {
        var fence = new DeltaAction { Txn = new DeltaTransaction { AppId = AppId } };
        while (await listing.Log.FindStateAsync(dataset, ct) is var state and not NameState.Marked)
        {
            var result = state.Table is { } table
                ? await listing.Log.Committer.TryCommitAsync(dataset, table, "SET TBLPROPERTIES", [fence], ct)
                : await tables.Deletion.TryDeleteAsync(dataset, null, DeletionScope.Entries, ct);
            if (result is CommitResult.Committed) return;
        }
    }

    /// <summary>Pseudonymises rows, for some time. The next call goes on.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="most">How long it may take, but for the last file.</param>
    /// <param name="ct">Gives up.</param>
    /// <returns>How many files are left.</returns>
    internal async Task<int> RewriteAsync(string dataset, TimeSpan most, CancellationToken ct)
    {
        var (setting, began) = (await pseudonyms.FindAsync(dataset, ct), time.GetTimestamp());
        if (setting.Columns.Count == 0) return 0;
        var ring = await keys.GetAsync(ct);
        var generation = ring.Last;
        while (await FindTableAsync(dataset, ct) is { } table)
        {
            var pending = new List<(DeltaAdd File, ObjectInfo Object)>();
            foreach (var file in table.Files.Values)
            {
                if (await store.FindAsync(DatasetFolders.Container, DeltaPath.ToObject(dataset, file.Path), ct) is { } found && !await pseudonyms.IsDoneAsync(await footers.ReadAsync(found, ct), setting.Columns, ct))
                    pending.Add((file, found));
            }

            if (pending.Count == 0)
            {
                if (setting.IsPending) await listing.Upkeep.ForgetPastAsync(table, ct);
                break;
            }

            if (!setting.IsPending) await pseudonyms.KeepAsync(dataset, setting = setting with { IsPending = true }, ct);
            var added = new List<DeltaAdd>();
            foreach (var (index, (file, from)) in pending.Index())
            {
                if (time.GetElapsedTime(began) > most) return pending.Count - index;
                var target = DatasetUploads.PseudonymisedName(from.Path, $"{from.ETag} {generation} {string.Join(',', setting.Columns)}");
                var made = await store.FindAsync(DatasetFolders.Container, target, ct) ?? await pseudonyms.ReplaceAsync(from, target, setting.Columns, ct);
                added.Add(await FileOrigin.MoveAsync(store, dataset, DeltaFiles.Describe(
                    dataset, made, await footers.ReadAsync(made, ct), file.PartitionValues.Select(p => (p.Key, p.Value))), file, ct));
            }

            await tables.CommitAsync(dataset, now => now is null || pending.Exists(p => !now.Files.ContainsKey(p.File.Key)) ? null : new TableChange("UPDATE")
            {
                Added = added,
                Removed = [.. pending.Select(p => p.File)],
                Columns = DatasetPseudonyms.AsText(DatasetCatalog.SnapshotOf(now).Table("t").Columns, setting.Columns),
                PartitionBy = now.Metadata.PartitionColumns,
                IsWhole = true,
                AppliesPolicy = true,
                Transactions = FileRecords.Rewrite(now, file => file.WithKeyedHash(ring)),
            }, ct);
        }

        if (setting.IsPending) await pseudonyms.KeepAsync(dataset, setting with { IsPending = false }, ct);
        return 0;
    }

    /// <summary>Remaps the tables that have copied pseudonyms.</summary>
    internal PseudonymCopies Copies => new(store, keys, tables, listing, footers, time);

    private async Task<DeltaSnapshot?> FindTableAsync(string dataset, CancellationToken ct) => await tables.FindAsync(dataset, ct) is { Files.Count: > 0 } table ? table : null;
}
