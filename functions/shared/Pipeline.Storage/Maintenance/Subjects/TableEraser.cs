using System.Collections.Concurrent;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Erases somebody's rows from a dataset. Files that have some are written anew without them, and one commit puts the new ones in their place. Then the old
/// files go, and with them all that the log says of earlier versions: only the latest can be read afterwards. What is left to do is found by looking, so that
/// every call does what an earlier one did not.
/// </summary>
internal sealed class TableEraser(
    IObjectStore store, TableCommitter tables, DatasetListing listing, DatasetCatalog catalog, FooterReader footers, ParquetFetcher fetcher,
    TimeProvider time)
{
    private const int Attempts = 20;

    private readonly SubjectFiles _files = new(store, footers, fetcher, time);

    /// <summary>Counts somebody's rows in a dataset, and copies them where somebody takes them.</summary>
    /// <exception cref="StorageException">The dataset cannot be read.</exception>
    public async Task<long> FindAsync(string dataset, DataSubject subject, TextWriter? rows, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(subject);
        if (await SnapshotAsync(dataset, ct) is not { } snapshot || SubjectSql.For(subject, snapshot.Table("t").Columns) is not { } sql) return 0;
        var (schema, count) = (snapshot.Table("t"), 0L);
        foreach (var (file, found) in await HoldersAsync(snapshot, sql, visible: true, [], ct))
            count += rows is null ? found : await _files.CopyAsync(file, schema, sql, rows, ct);
        return count;
    }

    /// <summary>Erases somebody's rows from a dataset, from its earlier versions and from its log.</summary>
    /// <returns>What remains, as the program that made the table has to do it.</returns>
    /// <exception cref="StorageException">The dataset cannot be read or written.</exception>
    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(string dataset, DataSubject subject, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(subject);
        var clean = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                if (await TryEraseAsync(dataset, subject, clean, ct) is { } rest) return rest;
            }
            catch (Exception e) when (e is ObjectNotFoundException or ConditionFailedException && attempt <= Attempts)
            {
                // A concurrent erasure, cleanup or upload deleted or replaced a file after it was listed.
            }

            if (attempt > Attempts)
            {
                var message = $"Cannot erase rows of dataset '{dataset}': all {Attempts} attempts had write conflicts.";
                throw new StorageException(message) { IsTransient = true };
            }
        }
    }

    /// <summary>Counts the rows that meet a condition, which is null if the table lacks its columns.</summary>
    internal async Task<long> CountAsync(string dataset, Func<IReadOnlyList<ColumnSchema>, SubjectSql?> condition, CancellationToken ct) =>
        await SnapshotAsync(dataset, ct) is { } snapshot && condition(snapshot.Table("t").Columns) is { } sql
            ? (await HoldersAsync(snapshot, sql, visible: true, [], ct)).Sum(holder => holder.Rows) : 0;

    /// <summary>Deletes those rows from the current version alone, as far as the table's rules allow it.</summary>
    /// <returns>The number of files that had such rows.</returns>
    internal async Task<int> DeleteAsync(string dataset, Func<IReadOnlyList<ColumnSchema>, SubjectSql?> condition, CancellationToken ct)
    {
        var clean = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        var files = 0;
        for (var attempt = 1; attempt <= Attempts; attempt++)
        {
            if (await SnapshotAsync(dataset, ct) is not { } snapshot || condition(snapshot.Table("t").Columns) is not { } sql) return files;
            var holders = await HoldersAsync(snapshot, sql, visible: true, clean, ct);
            if (holders.Count == 0 || await tables.FindAsync(dataset, ct) is not { } table) return files;
            files = holders.Count;
            await ReplaceAsync(table, snapshot.Table("t"), sql, [.. holders.Select(holder => holder.File)], ct, isErasure: false);
        }

        throw new StorageException(
            $"Cannot delete rows of '{dataset}': all {Attempts} attempts had write conflicts.")
        { IsTransient = true };
    }

    /// <summary>Searches a table's history, and changes nothing. Returns null for a dataset that never had such a column.</summary>
    internal async Task<SubjectTrace?> TraceAsync(string dataset, DataSubject subject, CancellationToken ct)
    {
        try
        {
            if (await listing.Log.FindAsync(dataset, ct) is not { HasSchema: true } table) return null;
            if (await SearchHistoryAsync(table, subject, ct) is not { } found) return null;
            var trace = new SubjectTrace
            {
                EarlierRows = found.Rows,
                IsIncomplete = found.Missing.Count > 0 || table.Files.Values.Any(file => file.DeletionVector is not null),
                LostColumns = [.. SubjectSql.For(subject, FormerColumns.Of(table))?.Columns.Select(column => column.Name) ?? []],
            };
            return await AddCommitsAsync(trace, table, ct);
        }
        catch (StorageException e) when (!e.IsTransient || e is ObjectNotFoundException or ConditionFailedException)
        {
            return new SubjectTrace { IsIncomplete = true }; // The current version is erased nevertheless.
        }
    }

    private async Task<SubjectTrace> AddCommitsAsync(SubjectTrace trace, DeltaSnapshot table, CancellationToken ct)
    {
        var reachesCreation = false;
        await foreach (var (version, _, actions) in listing.Log.HistoryAsync(table, ct))
        {
            var commit = new TableCommit(actions);
            // Up to version 1.3, a rename started a new log.
            reachesCreation = version == 0 && commit.Kind != CommitKind.Erased && !DeltaOperations.IsClone(commit.Operation);
            if (commit.Written.Any(IsVacuumed)) trace = trace with { IsIncomplete = true };
            if (DeltaOperations.UpdatesRows(commit.Operation) || DeltaOperations.RewritesColumn(commit.Operation))
                trace = trace with { HasUpdates = true };
        }

        return reachesCreation ? trace : trace with { IsIncomplete = true };

        bool IsVacuumed(DeltaAdd file) => !table.Files.ContainsKey(file.Key) && !table.Removed.ContainsKey(file.Key);
    }

    // Null if the current version still had such rows: the next attempt checks that they are gone.
    private async Task<IReadOnlyList<SubjectRest>?> TryEraseAsync(
        string dataset, DataSubject subject, ConcurrentDictionary<string, bool> clean, CancellationToken ct)
    {
        await EndUnfinishedChangesAsync(dataset, ct);
        if (await SnapshotAsync(dataset, ct) is not { } snapshot) return [];
        var schema = snapshot.Table("t");
        if (SubjectSql.For(subject, schema.Columns) is not { } sql) return await EraseHistoryAsync(dataset, subject, ct);
        if (await HoldersAsync(snapshot, sql, visible: false, clean, ct) is not { Count: > 0 } holders)
            return await EraseHistoryAsync(dataset, subject, ct);
        // A plain folder becomes a table, which has the same files.
        if (await tables.FindAsync(dataset, ct) is { } table) await ReplaceAsync(table, schema, sql, [.. holders.Select(h => h.File)], ct);
        return null;
    }

    // A transaction may have created the table, or given it other columns. A reservation and a deletion hide a log that still has values.
    private async Task EndUnfinishedChangesAsync(string dataset, CancellationToken ct)
    {
        await tables.Transactions.AbortAllAsync(dataset, ct);
        var state = await listing.Log.FindStateAsync(dataset, ct);
        if (state is NameState.Reserved { Holder: var holder })
        {
            await tables.Transactions.AbortAsync(holder, hasNoCommit: false, ct);
            if (await listing.Log.FindStateAsync(dataset, ct) is NameState.Reserved left && left.Holder == holder)
                await tables.Deletion.FinishAsync(left, ct);
        }

        if (state is NameState.Marked) await tables.Deletion.AwaitEndAsync(dataset, ct);
    }

    // Only versions that count are looked at; a deleted dataset has none.
    private async Task<DatasetSnapshot?> SnapshotAsync(string dataset, CancellationToken ct)
    {
        try
        {
            return await catalog.FindAsync(dataset, ct);
        }
        catch (DatasetNotFoundException)
        {
            return null;
        }
    }

    // The files that have rows of somebody, with how many: those that count, or all that are in the file.
    private async Task<IReadOnlyList<(DatasetFile File, long Rows)>> HoldersAsync(
        DatasetSnapshot snapshot, SubjectSql sql, bool visible, ConcurrentDictionary<string, bool> clean, CancellationToken ct)
    {
        var files = snapshot.Files.Where(f => !clean.ContainsKey(f.Object.Path)).ToList();
        var may = await ScanPruner.KeepRowGroupsAsync(sql.Filter, [.. files.Select(f => Statistics(f.Statistics ?? (f.Footer is { } footer ? DeltaStatistics.Write(footer) : null), sql, snapshot.PartitionColumns, f.Partition))], ct);
        var holders = new ConcurrentBag<(DatasetFile, long)>();
        var options = FileParallelism.For(files.Select(f => f.Object.Length), ct);
        await Parallel.ForEachAsync(files.Where((_, i) => may[i]), options, async (found, token) =>
        {
            var file = (await catalog.LoadAsync([found], token))[0];
            var rows = await _files.CountAsync(visible ? file : file with { Deletes = null }, snapshot.Table("t"), sql, token);
            if (rows > 0) holders.Add((file, rows));
            else clean[found.Object.Path] = true;
        });
        return [.. holders.OrderBy(h => h.Item1.Object.Path, StringComparer.Ordinal)];
    }

    // What is said of a file, its partition's values included; where nothing is, it may have any rows.
    private static RowGroupStatistics Statistics(string? statistics, SubjectSql sql, IReadOnlyList<string> partitions, IReadOnlyList<string?> values)
    {
        var known = DeltaStatistics.Read(statistics, sql.Columns) ?? new RowGroupStatistics(1, new Dictionary<string, ColumnStatistics>());
        var columns = new Dictionary<string, ColumnStatistics>(known.Columns, StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in partitions.Zip(values)) columns[name] = new ColumnStatistics(value, value, value is null ? known.RowCount : 0);
        return known with { Columns = columns };
    }

    private async Task ReplaceAsync(
        DeltaSnapshot table, TableSchema schema, SubjectSql sql, IReadOnlyList<DatasetFile> holders, CancellationToken ct,
        bool isErasure = true)
    {
        var live = table.Files.Values.ToLookup(f => DeltaPath.ToObject(table.Dataset, f.Path), StringComparer.Ordinal);
        if (holders.Any(h => !live.Contains(h.Object.Path))) return; // Somebody has changed it: look again.
        var (id, added) = (Guid.NewGuid().ToString("n")[..12], new DeltaAdd?[holders.Count]);
        await Parallel.ForAsync(0, holders.Count, FileParallelism.For(holders.Select(h => h.Object.Length), ct), async (i, token) =>
        {
            var (holder, source) = (holders[i], live[holders[i].Object.Path].First());
            var values = table.Metadata.PartitionColumns.Zip(holder.Partition, KeyValuePair.Create);
            var folder = PartitionFolders.Of(store, table.Dataset, values);
            var path = $"{table.Dataset}/{folder}erased~{id}-{SqlText.Number(i)}{DatasetFolders.Extension}";
            if (await _files.WriteRestAsync(holder, schema, sql, DatasetFolders.Container, path, WriteCondition.None, token) == 0) return;
            var file = (await store.FindAsync(DatasetFolders.Container, path, token))!;
            var add = DeltaFiles.Describe(
                table.Dataset, file, await footers.ReadAsync(file, token), source.PartitionValues.Select(p => (p.Key, p.Value)));
            added[i] = !FileOrigin.IsTracked(source) ? add
                : await FileOrigin.CutAsync(store, table.Dataset, add, source, await _files.NumbersAsync(holder, schema, sql, token), token);
            added[i] = AddedRows.AsRewrite(added[i]!, source);
        });
        var isDone = false;
        await tables.CommitAsync(table.Dataset, now =>
        {
            var current = now?.Files.Values.ToDictionary(f => (DeltaPath.ToObject(table.Dataset, f.Path), f.DeletionVector?.Id));
            var sources = holders.Select(h => current?.GetValueOrDefault((h.Object.Path, h.Deletes?.Id))).ToList();
            isDone = sources.TrueForAll(s => s is not null);
            return !isDone ? null : new TableChange("DELETE")
            {
                Removed = [.. sources.Select(s => s!)],
                Added = [.. added.OfType<DeltaAdd>()],
                AppliesPolicy = isErasure,
            };
        }, ct);
        foreach (var file in isDone ? [] : added.OfType<DeltaAdd>())
            await store.DeleteAsync(DatasetFolders.Container, DeltaPath.ToObject(table.Dataset, file.Path), ct);
    }

    // No version that counts has the rows any more. The log and files that left the table may.
    private async Task<IReadOnlyList<SubjectRest>> EraseHistoryAsync(string dataset, DataSubject subject, CancellationToken ct)
    {
        if (await listing.Log.FindAsync(dataset, ct) is not { HasSchema: true } table) return [];
        var rest = await EraseVersionsAsync(table, subject, ct);
        if (ClosedList.TimeOf(table) is not null) await EraseFromClosedListsAsync(dataset, subject, ct);
        return rest;
    }

    // A total has no column for the subject, but its deliveries may be named after people.
    private async Task EraseFromClosedListsAsync(string dataset, DataSubject subject, CancellationToken ct)
    {
        var table = await tables.CommitAsync(dataset, now =>
            now is not null && ClosedList.Erase(now, subject.Keys.Select(key => key.Value)) is { Count: > 0 } masked
                ? new TableChange("OPTIMIZE") { DataChange = false, Transactions = masked } : null, ct);
        // An earlier attempt may have been interrupted after its commit.
        if (table is not null && ClosedList.HasErasedNames(table))
            await listing.Upkeep.EraseHistoryAsync(table, new HashSet<string>(), ct);
    }

    private async Task<IReadOnlyList<SubjectRest>> EraseVersionsAsync(DeltaSnapshot table, DataSubject subject, CancellationToken ct)
    {
        var dataset = table.Dataset;
        if (await SearchHistoryAsync(table, subject, ct) is not { } found) return [];
        var values = subject.Keys.Select(key => key.Value).ToList();
        var records = await FileRecords.EraseAsync(store, table, values, ct);
        if (found is { Holders: [], Missing: [], IsInLog: false } && records.Count == 0)
        {
            // An earlier erasure may have been interrupted, and up to version 1.5 it left these files.
            await listing.Upkeep.DeleteSummariesAsync(table, ct);
            return [];
        }

        if (records.Count > 0)
        {
            await tables.CommitAsync(dataset, async now => now is null ? null : new TableChange("OPTIMIZE")
            {
                DataChange = false,
                Transactions = await FileRecords.EraseAsync(store, now, values, ct),
            }, ct);
        }

        await listing.Log.Copies.EraseAsync(dataset, found.Holders, ct);
        if (!TableRules.IsMaintained(table))
            return [new SubjectRest($"the log of dataset '{dataset}', whose statistics may contain the value",
                "until the program that created the table cleans up its log")];
        await listing.Upkeep.EraseHistoryAsync(table, found.Holders.Concat(found.Missing).ToHashSet(StringComparer.Ordinal), ct);
        return [];
    }

    // Null if no version can have had such rows.
    private async Task<HistorySearch?> SearchHistoryAsync(DeltaSnapshot table, DataSubject subject, CancellationToken ct)
    {
        var schema = DatasetCatalog.SnapshotOf(table).Table("t");
        schema = schema with { Columns = [.. schema.Columns, .. FormerColumns.Of(table)] };
        if (!schema.Columns.Any(column => subject.Keys.Any(key => IsIn(key, column)))) return null;

        var sql = SubjectSql.For(subject, schema.Columns);
        var logged = await listing.Log.AllFilesAsync(table, ct);
        var statistics = logged.Where(f => f.Stats is not null).DistinctBy(f => f.Path).ToDictionary(f => f.Path, f => f.Stats);
        var removed = table.Departed().DistinctBy(r => r.Path)
            .Select(r => new DeltaAdd { Path = r.Path, PartitionValues = r.PartitionValues, Stats = statistics.GetValueOrDefault(r.Path) })
            .ToList();
        var mayMatch = await KeepAsync(sql?.Filter, removed);
        var search = new HistorySearch { IsInLog = (await KeepAsync(sql?.Bounds, logged)).Contains(true) };
        foreach (var (index, file) in removed.Index())
        {
            if (await store.FindAsync(DatasetFolders.Container, DeltaPath.ToObject(table.Dataset, file.Path), ct) is not { } found)
            {
                search.Missing.Add(file.Path);
                continue;
            }

            var rows = await CountRetypedAsync(found, schema, subject, ct);
            if (rows == 0 && mayMatch[index]) rows = await CountRemovedAsync(new SnapshotFile(found, PartitionOf(file)), schema, sql!, ct);
            if (rows > 0) search.Holders.Add(file.Path);
            search.Rows += rows;
        }

        return sql is null && search.Rows == 0 ? null : search;

        List<string?> PartitionOf(DeltaAdd file) => [.. schema.PartitionColumns.Select(p => file.PartitionValues.GetValueOrDefault(p))];

        async Task<IReadOnlyList<bool>> KeepAsync(ScanFilter? filter, IReadOnlyList<DeltaAdd> files) => filter is null
            ? new bool[files.Count]
            : await ScanPruner.KeepRowGroupsAsync(
                filter, [.. files.Select(file => Statistics(file.Stats, sql!, schema.PartitionColumns, PartitionOf(file)))], ct);

        static bool IsIn(SubjectKey key, ColumnSchema column) =>
            SqlNames.Same(key.Column, column.Name) || SqlNames.Same(key.Column.Split('.')[0], column.Name);
    }

    // A column may have been dropped and added again with a type that cannot hold the value.
    private async Task<long> CountRetypedAsync(ObjectInfo file, TableSchema schema, DataSubject subject, CancellationToken ct)
    {
        try
        {
            var (loaded, own) = await _files.LoadAsync(file, ct);
            return SubjectSql.For(subject, own.Columns) is { } sql && sql.Columns.Except(schema.Columns).Any()
                ? await _files.CountAsync(loaded, own, sql, ct) : 0;
        }
        catch (Exception e) when (SubjectMentions.IsUnreadable(e))
        {
            return 0; // Its statistics decide.
        }
    }

    private async Task<long> CountRemovedAsync(SnapshotFile file, TableSchema schema, SubjectSql sql, CancellationToken ct)
    {
        try
        {
            return await _files.CountAsync((await catalog.LoadAsync([file], ct))[0], schema, sql, ct);
        }
        catch (Exception e) when (e is CorruptParquetException or SqlException or SqlExecutionException)
        {
            return 1; // It cannot be read, and nobody needs it.
        }
    }

    /// <summary>What a table's log and its removed files hold of a person.</summary>
    private sealed class HistorySearch
    {
        /// <summary>The removed files with matching rows.</summary>
        public List<string> Holders { get; } = [];

        /// <summary>The removed files that are already deleted.</summary>
        public List<string> Missing { get; } = [];

        public long Rows { get; set; }

        /// <summary>Whether statistics or partition values have the value.</summary>
        public bool IsInLog { get; init; }
    }
}
