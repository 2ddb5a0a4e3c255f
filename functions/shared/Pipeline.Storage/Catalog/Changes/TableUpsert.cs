using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Local rows to upsert, later ones last.</summary>
/// <param name="Columns">Their columns.</param>
/// <param name="Key">The columns that identify a row. Null equals null.</param>
/// <param name="Files">Their files, each with the number of its first rows that delete their key instead.</param>
internal sealed record UpsertRows(
    IReadOnlyList<ColumnSchema> Columns, IReadOnlyList<string> Key, IReadOnlyList<(string Path, long Deleted)> Files);

/// <summary>Runs a MERGE by key in this process, for writers of small batches. The last row of a key wins.</summary>
internal sealed class TableUpsert(IObjectStore store, DatasetCatalog catalog, TableCommitter tables)
{
    private const string Deletes = "\"$deletes\"";

    /// <summary>The latest version of a table, which is created or extended if it lacks some columns.</summary>
    public async Task<DeltaSnapshot> OpenAsync(string dataset, IReadOnlyList<ColumnSchema> columns, CancellationToken ct) =>
        (await tables.CommitAsync(dataset, async table =>
        {
            var missing =
                columns.ExceptBy(table?.Columns.Select(c => c.Name) ?? [], c => c.Name, StringComparer.OrdinalIgnoreCase).ToList();
            return missing.Count == 0 ? null : new TableChange(table is null ? "CREATE TABLE" : "ADD COLUMNS")
            {
                Columns = DatasetPseudonyms.AsText(missing, (await tables.Pseudonyms.FindAsync(dataset, ct)).Columns),
            };
        }, ct))!;

    /// <summary>Merges rows into a version of a table.</summary>
    /// <param name="table">The version, from <see cref="OpenAsync"/>.</param>
    /// <param name="rows">The rows.</param>
    /// <param name="writer">How the names of the new files start.</param>
    /// <param name="transactions">Commit with the rows.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <returns>False if another writer has committed first, and nothing was changed.</returns>
    /// <exception cref="StorageException">The table cannot be changed.</exception>
    public async Task<bool> TryMergeAsync(
        DeltaSnapshot table, UpsertRows rows, string writer, IReadOnlyList<DeltaTransaction> transactions, CancellationToken ct)
    {
        var (id, isOurs) = (Guid.NewGuid().ToString("n")[..12], false);
        var changes = await WriteAsync(table, rows, transactions, writer, id, ct);
        await tables.CommitAsync(table.Dataset, latest =>
        {
            isOurs = latest?.Version == table.Version && latest.Metadata.Id == table.Metadata.Id;
            return isOurs ? new TableChange("MERGE") { Added = changes.Added, Removed = changes.Removed, Transactions = transactions }
                : null;
        }, ct);
        foreach (var path in isOurs ? [] : changes.Added.Select(file => DeltaPath.ToObject(table.Dataset, file.Path)))
            await DeltaFiles.DeleteAsync(store, table.Dataset, path, ct);

        return isOurs;
    }

    private async Task<FileChanges> WriteAsync(
        DeltaSnapshot table, UpsertRows rows, IReadOnlyList<DeltaTransaction> transactions, string writer, string id, CancellationToken ct)
    {
        var (dataset, statement) = (DatasetCatalog.SnapshotOf(table), Statement(rows));
        var target =
            ChangeSet.TargetOf(dataset, table, (await tables.Pseudonyms.FindAsync(table.Dataset, ct)).Columns, statement, transactions);
        // No planner checks this query. The default of an identity column never gets into it.
        await ColumnDefaults.ReadAsync([.. table.Columns.Where(column => !IdentityColumn.Is(ColumnDefinition.DefaultOf(column)))], ct);
        var query = ChangeQuery.Of(statement, target);
        using var folder = TaskFolder.Create();
        var (file, options) = (folder.File("changes.parquet"), new DuckDbSessionOptions { TempDirectory = folder.Path });
        var keys = rows.Key.Select(target.Column).ToList();
        var all = dataset.Files.Select((own, number) => new NumberedFile(number, own)).ToList();
        var mayMatch = await MayMatchAsync(dataset, rows, keys, options, ct);
        var files = await NumberedFile.FetchAsync(
            catalog, all.FindAll(own => mayMatch[own.Number]), keys, dataset.PartitionColumns, folder, ct);
        IReadOnlyList<ColumnSchema> columns;
        using (var session = DuckDbSession.Rent(options))
        {
            var partitions = target.Schema.PartitionColumns.Intersect(keys.Select(key => key.Name)).ToList();
            session.AddTable(new(target.Schema.Name, [.. keys, new(MetadataColumns.RowId, "BIGINT")]) { PartitionColumns = partitions },
                files);
            AddRows(session, rows);
            session.Confine(file);
            columns = await session.DescribeAsync(query.Sql, ct);
            await session.WriteAsync(query.Sql, DeltaTypes.StoredColumns(columns), file, "snappy", [], ct);
        }

        var changes = new ChangeSet(columns, query.Updated, [new ParquetFile(file)]);
        var touched = (await ChangeWriter.TouchedAsync(changes.Files, folder, ct)).ConvertAll(number => all[number]);
        if (touched.Count > 0 && query.Updated.Count == table.Columns.Count && TotalsTables.FileBytesOf(table) is { } fileBytes)
        {
            var written = all.Where(own => own.File.Entry!.Path.StartsWith($"{writer}~", StringComparison.Ordinal));
            return await new SmallFileWriter(catalog, table, fileBytes, NameOf).WriteAsync(changes, touched, written, rows.Key, ct);
        }

        return await new ChangeWriter(store, catalog.Footers, table, NameOf, options)
            .WriteAsync(changes, touched.ConvertAll(own => (own.Number, own.File)), inserts: true, ct);

        string NameOf(int number) => $"{writer}~{id}-{SqlText.Number(number)}{DatasetFolders.Extension}";
    }

    private static MergeStatement Statement(UpsertRows rows)
    {
        var (names, key) = (rows.Columns.Select(column => SqlText.Name(column.Name)).ToList(), rows.Key.Select(SqlText.Name).ToList());
        return (MergeStatement)StatementParser.Parse($"""
            MERGE INTO t USING (
              SELECT * FROM batch QUALIFY row_number() OVER (PARTITION BY {string.Join(", ", key)} ORDER BY "$row_id" DESC) = 1) s
            ON {string.Join(" AND ", key.Select(column => $"t.{column} IS NOT DISTINCT FROM s.{column}"))}
            WHEN MATCHED AND s.{Deletes} THEN DELETE
            WHEN MATCHED THEN UPDATE SET {string.Join(", ", names.Select(name => $"{name} = s.{name}"))}
            WHEN NOT MATCHED AND NOT s.{Deletes} THEN INSERT ({string.Join(", ", names)}) VALUES (s.{string.Join(", s.", names)})
            """, int.MaxValue)!;
    }

    private static void AddRows(DuckDbSession session, UpsertRows rows)
    {
        session.AddTable(new TableSchema("rows", [.. rows.Columns, new(MetadataColumns.RowId, "BIGINT")]),
            [.. rows.Files.Select((file, i) => new ParquetFile(file.Path) { Spans = [new RowSpan(0, MetadataColumns.FirstRowId(i))] })]);
        var deletes = rows.Files.Index().Where(file => file.Item.Deleted > 0).Select(file =>
            $"\"$row_id\" - {MetadataColumns.FirstRowId(file.Index)} BETWEEN 0 AND {file.Item.Deleted - 1}");
        session.AddQuery("batch", $"SELECT *, {string.Join(" OR ", deletes.DefaultIfEmpty("false"))} AS {Deletes} FROM rows");
    }

    private static async Task<IReadOnlyList<bool>> MayMatchAsync(
        DatasetSnapshot dataset, UpsertRows rows, List<ColumnSchema> keys, DuckDbSessionOptions options, CancellationToken ct)
    {
        using var session = DuckDbSession.Rent(options);
        AddRows(session, rows);
        session.Confine();
        return await KeyFilter.MayMatchAsync(session, "rows", keys, dataset.Files.Select(file => file.Entry!), ct);
    }
}
