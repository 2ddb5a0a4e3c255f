using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Matches the columns of a COPY INTO's files with those of its table. Each file may lack some.</summary>
internal sealed class LoadSchema(DatasetCatalog datasets, string source, FileListing listing, LoadTarget target)
{
    /// <summary>A fetched file that has the default of each column that it lacks.</summary>
    public static ParquetFile WithDefaults(ParquetFile file, IEnumerable<ColumnSchema> read, IReadOnlyDictionary<string, string> defaults)
    {
        var filled = read.ExceptBy(file.Columns!.Select(own => own.Name), column => column.Name, StringComparer.OrdinalIgnoreCase).Join(
            defaults, column => column.Name, value => value.Key,
            (column, value) => column with { Source = new ColumnSource(column.Name, value.Value) }, StringComparer.OrdinalIgnoreCase);
        return file with { Columns = [.. file.Columns!, .. filled] };
    }

    /// <summary>Some of the files as a table.</summary>
    /// <exception cref="StorageException">They cannot be read, or have a column that the table may not gain.</exception>
    public async Task<DatasetSnapshot> DescribeAsync(IReadOnlyList<ObjectInfo> files, CancellationToken ct)
    {
        if (files.Count == 0) return new DatasetSnapshot(source, null, target.Columns, [], []);
        var rows = await (listing with { Files = files }).DescribeAsync(datasets, source, target, ct);
        if (!target.AddsColumns && NewColumns(rows) is [var first, ..] unknown)
        {
            var file = rows.Files.FirstOrDefault(own => !RowFileVersion.Is(own.Object.ETag) && Has(own, first));
            var place = file is null ? source : $"{ConnectedStore.FileOf(file.Object.Path)}";
            throw LoadTarget.UnknownColumns(place, unknown, target.Known.Names);
        }

        foreach (var file in rows.Files.Where(own => !RowFileVersion.Is(own.Object.ETag)))
        {
            EncodingGuard.Check(file.Footer!, $"{ConnectedStore.FileOf(file.Object.Path)}");
            if (!target.Known.Names.Any(column => Has(file, column))) throw LoadTarget.NoCommonColumn(file.Object.Path);
            if (target.NeedsAllColumns(file.Object.Path) && MissingColumns(rows with { Files = [file] }) is { Count: > 0 } missing)
                throw LoadTarget.LacksColumns(file.Object.Path, missing);
        }

        return rows with { Columns = [.. rows.Columns.Select(column => WithRoomForDefault(column, rows))] };
    }

    /// <summary>The SQL of the table's defaults, by column.</summary>
    /// <exception cref="StorageException">The log has one that is not safe to run.</exception>
    public async Task<Dictionary<string, string>> DefaultsAsync(CancellationToken ct)
    {
        var defaults = new Dictionary<string, string>();
        foreach (var column in target.Columns.Where(own => own.Default is not null))
        {
            var value = IdentityColumn.Is(column.Default)
                ? $"error({SqlText.Literal(IdentityColumn.OnlyForInsert(column.Name))})" : column.Default!;
            await ColumnDefaults.CheckAsync(column.Name, value, ct);
            defaults[column.Name] = StoredExpression.AsType(value, column.Type);
        }

        return defaults;
    }

    /// <summary>The columns that are added, and those that Parquet files lack. Tasks report what other files lack.</summary>
    public IEnumerable<string> NoticesOf(DatasetSnapshot rows)
    {
        if (NewColumns(rows) is { Count: > 0 } added) yield return $"New in the table: {ReadReport.Names(added)}.";
        if (MissingColumns(rows) is { Count: > 0 } missing) yield return LoadTarget.MissingColumns(missing);
    }

    private static bool Has(SnapshotFile file, string column) => file.Footer!.Columns.Any(own => SqlNames.Same(own.Name, column));

    private static bool IsMissing(string column, DatasetSnapshot rows) =>
        !rows.PartitionColumns.Contains(column, StringComparer.OrdinalIgnoreCase) && rows.Files.Any(file => !Has(file, column));

    private List<string> MissingColumns(DatasetSnapshot rows) =>
        [.. target.Columns.Where(column => column.Default is null && IsMissing(column.Name, rows)).Select(column => column.Name)];

    private List<string> NewColumns(DatasetSnapshot rows) =>
        [.. rows.Columns.Select(column => column.Name).Where(column => !target.Known.Contains(column))];

    // A default passes through the type of the other files' column, and an INTEGER would round 0.5.
    private DatasetColumn WithRoomForDefault(DatasetColumn column, DatasetSnapshot rows) =>
        target.Columns.FirstOrDefault(own => SqlNames.Same(own.Name, column.Name)) is { Default: not null, Type: var type }
        && IsMissing(column.Name, rows) ? column with { Type = CommonType.Of(column.Type, type) ?? "VARCHAR" } : column;
}
