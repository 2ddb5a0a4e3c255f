using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Finds the types with which a file is read that is added to a dataset.</summary>
internal static class DatasetTypes
{
    /// <summary>The columns of a dataset, each with its type unless the file is to decide it.</summary>
    /// <param name="catalog">Opens files whose statistics the log lacks.</param>
    /// <param name="dataset">The dataset; null if there is none.</param>
    /// <param name="replaces">Whether the file replaces all rows. Then only declared types stay.</param>
    /// <param name="pseudonymised">The columns that hold pseudonyms, which depend on the type that the values are read as.</param>
    /// <param name="ct">Cancels the work.</param>
    public static async Task<KnownColumns> ColumnsOfAsync(
        DatasetCatalog catalog, DatasetSnapshot? dataset, bool replaces, IReadOnlyList<string> pseudonymised, CancellationToken ct)
    {
        if (dataset is null || (replaces && !dataset.HasDeclaredTypes)) return KnownColumns.None;
        var source = dataset.HasDeclaredTypes ? TypeSource.Declaration : TypeSource.Table;
        var untyped = new HashSet<string>(pseudonymised, StringComparer.OrdinalIgnoreCase);
        if (!dataset.HasDeclaredTypes) untyped.UnionWith(await StringsWithoutValuesAsync(catalog, dataset, ct));
        return new KnownColumns(dataset.Columns.Select(column =>
            KeyValuePair.Create(column.Name, untyped.Contains(column.Name) ? null : new KnownType(column.Type, source))));
    }

    /// <summary>The same for a job, which makes a table of a plain folder unless it replaces it.</summary>
    public static async Task<KnownColumns> ColumnsOfAsync(
        DatasetCatalog catalog, TableCommitter tables, string dataset, bool replaces, CancellationToken ct)
    {
        var table = replaces ? await tables.FindLogAsync(dataset, ct) : await tables.FindAsync(dataset, ct);
        var existing = table is { HasSchema: true } ? DatasetCatalog.SnapshotOf(table) : null;
        return await ColumnsOfAsync(catalog, existing, replaces, (await tables.Pseudonyms.FindAsync(dataset, ct)).Columns, ct);
    }

    // A column that has been empty in all files so far is a string only for lack of values.
    private static async Task<IEnumerable<string>> StringsWithoutValuesAsync(
        DatasetCatalog catalog, DatasetSnapshot dataset, CancellationToken ct)
    {
        if (dataset.Files.Count == 0) return [];
        var empty = dataset.Columns.Where(column => column.Type == "VARCHAR" && !dataset.PartitionColumns.Contains(column.Name))
            .Select(column => new ColumnSchema(column.Name, column.Type)).ToList();
        foreach (var file in dataset.Files.TakeWhile(_ => empty.Count > 0))
        {
            var logged = DeltaStatistics.Read(file.Statistics, empty);
            if (logged is not null && logged.Columns.Values.All(column => column.NullCount is not null))
            {
                empty.RemoveAll(column => logged.Columns[column.Name].NullCount < logged.RowCount);
                continue;
            }

            var loaded = (await catalog.LoadAsync([file], ct))[0];
            empty.RemoveAll(column => !DatasetSchema.HasOnlyNulls(loaded, column.Name));
        }

        return empty.Select(column => column.Name);
    }
}
