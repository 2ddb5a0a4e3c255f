using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Checks the rules of a table that depend on the contents of data files. Every commit passes it, whoever the writer is.</summary>
internal sealed class TableValidator(IObjectStore store, DatasetCatalog catalog)
{
    private const string Table = "file";

    /// <summary>Checks the columns and types of a change.</summary>
    /// <param name="before">The table.</param>
    /// <param name="change">The change.</param>
    /// <param name="columns">The table's columns after it.</param>
    /// <param name="ct">Cancels the check.</param>
    /// <exception cref="IncompatibleColumnsException">It breaks a rule.</exception>
    public async Task CheckColumnsAsync(DeltaSnapshot before, TableChange change, IReadOnlyList<DeltaColumn> columns, CancellationToken ct)
    {
        if (change is { Columns: not null, IsWhole: false } && ColumnMapping.MayHaveDroppedFields(before))
            await CheckNamesAreUnusedAsync(before, columns, ct);
        if (DeclaredTypes.ApplyTo(before, change)) await new DeclaredTypes(store, catalog).CheckAsync(before, change, ct);
        if (change.Narrows) await new DeclaredTypes(store, catalog).CheckRetainedAsync(before, change.Columns![0], ct);
        if (change is not { IsWhole: true, Definition: null }) return;
        var names = columns.Select(column => column.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var constraint in TableConstraints.Of(before).All)
        {
            if (constraint.Columns.FirstOrDefault(column => !names.Contains(column)) is not { } missing) continue;
            throw new IncompatibleColumnsException($"Cannot write to dataset '{before.Dataset}': the rows lack column '{missing}', "
                + $"which the constraint '{constraint.Name}' reads. Add the column, or drop the constraint.");
        }
    }

    /// <summary>Checks the rows that a change adds against all rules, and those that stay against the rules that it adds.</summary>
    /// <inheritdoc cref="CheckColumnsAsync"/>
    public async Task CheckRowsAsync(DeltaSnapshot before, TableChange change, IReadOnlyList<DeltaColumn> columns, CancellationToken ct)
    {
        var addsRules = change is { Definition: not null, Removal: null };
        if (!change.AddsRows && !addsRules) return;
        var partitionBy = change.PartitionBy ?? before.Metadata.PartitionColumns;
        var rules = columns.SelectMany(ColumnRules.Of).ToList();
        var constraints = change.Definition?.Constraints ?? TableConstraints.Of(before);
        if (rules.Count == 0 && !constraints.Enforced.Any()) return;
        var after =
            new TableSchema(Table, [.. columns.Select(c => new ColumnSchema(c.Name, c.SqlType))]) { PartitionColumns = partitionBy };
        var validator = new ConstraintValidator(catalog, before, after);
        var retained = addsRules || constraints.Keys.Count > 0 ? Retained(before, change) : [];
        if (addsRules)
        {
            var known = before.Columns.SelectMany(ColumnRules.Of).Select(rule => rule.Violation);
            await CheckRulesAsync(before, [.. rules.ExceptBy(known, rule => rule.Violation)], retained, partitionBy, ct);
            await validator.CheckAsync(constraints.Except(TableConstraints.Of(before)), retained, [], ct);
        }

        if (!change.AddsRows) return;
        await CheckRulesAsync(before, rules, change.Added, partitionBy, ct);
        await validator.CheckAsync(constraints, change.Added, retained, ct);
    }

    private static List<DeltaAdd> Retained(DeltaSnapshot before, TableChange change)
    {
        // A file that was overwritten in place is added again.
        var gone = change.Removed.Concat(change.Added).Concat(change.Rewritten.Select(pair => pair.Old)).Select(file => file.Key);
        return [.. before.Files.Values.ExceptBy(gone, file => file.Key), .. change.Rewritten.SelectMany(pair => pair.New)];
    }

    private async Task CheckRulesAsync(
        DeltaSnapshot before, List<ColumnRule> rules, IReadOnlyList<DeltaAdd> files, IReadOnlyList<string> partitionBy,
        CancellationToken ct)
    {
        await Parallel.ForEachAsync(files, FileParallelism.For(files.Select(file => file.Size), ct), async (file, token) =>
        {
            var open = rules.FindAll(rule => !(rule.IsNotNull && HasNoNulls(file, rule.Column.Name)));
            if (open.Count > 0 && await FindBrokenAsync(before.Dataset, file, open, partitionBy, token) is { } broken)
            {
                throw new IncompatibleColumnsException($"Cannot write to dataset '{before.Dataset}': in column '{broken.Column.Name}', "
                    + $"a row has {broken.Problem}. Correct or filter such rows, or write to another dataset.")
                {
                    Code = broken.IsNotNull ? ErrorCodes.NotNullViolation : ErrorCodes.CheckViolation,
                };
            }
        });
    }

    /// <summary>Opens a confined session with some columns of a data file as a table.</summary>
    public static async Task<DuckDbSession> OpenAsync(
        IObjectStore store, DatasetCatalog catalog, string dataset, DeltaAdd file, TableSchema table, IReadOnlyList<string> partitionBy,
        TaskFolder folder, CancellationToken ct, params string[] writable)
    {
        var partitions = partitionBy.Intersect(table.Columns.Select(column => column.Name), StringComparer.OrdinalIgnoreCase).ToList();
        table = table with { PartitionColumns = partitions };
        // Delta reads an empty partition value as null.
        file = file with { PartitionValues = file.PartitionValues.Where(value => value.Value is not "").ToDictionary() };
        var local = await FetchAsync(store, catalog, dataset, file, table, folder, ct);
        var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        try
        {
            session.AddTable(table, [local]);
            session.Confine(writable);
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    /// <summary>Fetches some columns of a data file, with the values that queries see.</summary>
    public static async Task<ParquetFile> FetchAsync(
        IObjectStore store, DatasetCatalog catalog, string dataset, DeltaAdd file, TableSchema table, TaskFolder folder,
        CancellationToken ct)
    {
        var values = table.PartitionColumns.Select(file.PartitionValues.GetValueOrDefault).ToList();
        var source = DatasetListing.ObjectOf(dataset, file);
        var footer = file.Footer ?? await catalog.Footers.ReadAsync(source, ct);
        var slice = new DatasetFile(source, values, footer) { Deletes = file.DeletionVector }.Slice(table.Columns);
        var local = await new ParquetFetcher(store, catalog.Footers).FetchAsync(slice, folder, ct);
        return local.ToFile(table.PartitionColumns, values);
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
