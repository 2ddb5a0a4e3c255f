using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Checks the rules of a table that depend on the contents of data files. Every commit passes it, whoever the writer is.</summary>
internal sealed class TableValidator(IObjectStore store, DatasetCatalog catalog)
{
    private const string Table = "file";
    private const int ParallelFiles = 4;

    /// <summary>Checks a change.</summary>
    /// <param name="before">The table.</param>
    /// <param name="change">The change.</param>
    /// <param name="columns">The table's columns after it.</param>
    /// <param name="ct">Cancels the check.</param>
    /// <exception cref="IncompatibleColumnsException">It breaks a rule.</exception>
    public async Task CheckAsync(DeltaSnapshot before, TableChange change, IReadOnlyList<DeltaColumn> columns, CancellationToken ct)
    {
        if (change is { Columns: not null, IsWhole: false } && ColumnMapping.MayHaveDroppedFields(before))
            await CheckNamesAreUnusedAsync(before, columns, ct);
        if (DeclaredTypes.ApplyTo(before, change)) await new DeclaredTypes(store, catalog).CheckAsync(before, change, ct);
        if (!change.AddsRows || columns.SelectMany(ColumnRules.Of).ToList() is not { Count: > 0 } rules) return;
        var partitionBy = change.PartitionBy ?? before.Metadata.PartitionColumns;
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelFiles, CancellationToken = ct };
        await Parallel.ForEachAsync(change.Added, options, async (file, token) =>
        {
            var open = rules.FindAll(rule => !(rule.IsNotNull && HasNoNulls(file, rule.Column.Name)));
            if (open.Count > 0 && await FindBrokenAsync(before.Dataset, file, open, partitionBy, token) is { } broken)
            {
                throw new IncompatibleColumnsException($"Cannot write to dataset '{before.Dataset}': in column '{broken.Column.Name}', "
                    + $"a row has {broken.Problem}. Correct or filter such rows, or write to another dataset.");
            }
        });
    }

    /// <summary>Opens a confined session with some columns of a data file as a table.</summary>
    public static async Task<DuckDbSession> OpenAsync(
        IObjectStore store, DatasetCatalog catalog, string dataset, DeltaAdd file, TableSchema table, IReadOnlyList<string> partitionBy,
        TaskFolder folder, CancellationToken ct, params string[] writable)
    {
        var partitions = partitionBy.Intersect(table.Columns.Select(column => column.Name), StringComparer.OrdinalIgnoreCase).ToList();
        // Delta reads an empty partition value as null.
        var values = partitions.ConvertAll(name => file.PartitionValues.GetValueOrDefault(name) is { Length: > 0 } value ? value : null);
        var source = DatasetListing.ObjectOf(dataset, file);
        var footer = file.Footer ?? await catalog.Footers.ReadAsync(source, ct);
        var slice = new DatasetFile(source, values, footer) { Deletes = file.DeletionVector }.Slice(table.Columns);
        var local = await new ParquetFetcher(store, catalog.Footers).FetchAsync(slice, folder, ct);
        var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        try
        {
            session.AddTable(table with { PartitionColumns = partitions }, [local.ToFile(partitions, values)]);
            session.Confine(writable);
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    // A dropped column stays in the files. Pipeline stores a new one under its own name, and so would bring the old values back.
    private async Task CheckNamesAreUnusedAsync(DeltaSnapshot before, IReadOnlyList<DeltaColumn> columns, CancellationToken ct)
    {
        var known = before.Columns.ToDictionary(column => column.Name, column => column.SqlType, StringComparer.OrdinalIgnoreCase);
        var added = columns.Select(column => column.Name).Where(name => !known.ContainsKey(name)).ToHashSet(known.Comparer);
        var stored = added.Count == 0 ? [] : await catalog.LoadAsync(DatasetCatalog.SnapshotOf(before).Files, ct);
        var reused = stored.SelectMany(file => file.Footer.Columns).Select(column => column.Name).FirstOrDefault(added.Contains);
        // The same goes for the fields of a struct.
        reused ??= columns.FirstOrDefault(column => known.TryGetValue(column.Name, out var type) && type != column.SqlType
            && type.Contains("STRUCT(", StringComparison.Ordinal))?.Name;
        if (reused is not null)
        {
            throw new IncompatibleColumnsException($"Cannot add or change column '{reused}' of dataset '{before.Dataset}': its files "
                + "still hold dropped values, which could come back. Use another column name, or replace the dataset.");
        }
    }

    private static bool HasNoNulls(DeltaAdd file, string column) =>
        file.PartitionValues.TryGetValue(column, out var value) ? !string.IsNullOrEmpty(value)
        : DeltaStatistics.Read(file.Stats, [new ColumnSchema(column, "BLOB")])?.Columns[column].NullCount == 0;

    private async Task<ColumnRule?> FindBrokenAsync(
        string dataset, DeltaAdd file, List<ColumnRule> rules, IReadOnlyList<string> partitionBy, CancellationToken ct)
    {
        List<ColumnSchema> columns =
            [.. rules.Select(rule => new ColumnSchema(rule.Column.Name, rule.Column.SqlType)).DistinctBy(column => column.Name)];
        using var folder = TaskFolder.Create();
        using var session = await OpenAsync(store, catalog, dataset, file, new TableSchema(Table, columns), partitionBy, folder, ct);
        var cases = string.Join(' ', rules.Select((rule, index) => $"WHEN {rule.Violation} THEN {SqlText.Number(index)}"));
        var sql = $"SELECT broken FROM (SELECT CASE {cases} END AS broken FROM {Table}) WHERE broken IS NOT NULL LIMIT 1";
        return await session.RunAsync(sql, reader => reader.Read() ? rules[reader.GetInt32(0)] : null, ct);
    }
}
