namespace Pipeline.Storage;

/// <summary>
/// Enforces Delta's rule that data files have the names and types of the table's schema. A new file that differs is converted before it is
/// added. When a column's stored type changes, the files that the table retains are rewritten in the same commit.
/// </summary>
internal sealed class TableConformer(IObjectStore store, DatasetCatalog catalog, FileRewriter rewriter, ColumnDefaults defaults)
{
    /// <summary>The change, with converted files in place of those that do not match the columns that the table will have.</summary>
    public async Task<TableChange> ApplyAsync(
        string dataset, DeltaSnapshot? before, TableChange change, IReadOnlyList<DeltaColumn> columns, CancellationToken ct)
    {
        // Pipeline adds no rows to a table whose files use other column names.
        if (columns.Any(column => DeltaSchema.Source(column) is not null))
            return change;
        var schema = SchemaWith(defaults.ForAdded);

        // Writers produce the stored types of their own columns, so unless those differ, an unread footer need not be read.
        var mayDiffer = defaults.ForAdded.Count > 0 || (change.Columns is { } own && !schema.Accepts(DeltaTypes.StoredColumns(own)));
        var added = await ConvertAsync(dataset, [.. change.Added.Where(file => mayDiffer || file.Footer is not null)], schema, ct);
        var rewritten = await ConvertAsync(dataset, Retained(before, change, columns), SchemaWith(defaults.ForRetained), ct);

        var converted = added.ToDictionary(pair => pair.Old.Key, pair => pair.New);
        return change with
        {
            Added = [.. change.Added.SelectMany(file => converted.GetValueOrDefault(file.Key) ?? [file])],
            Discarded = [.. change.Discarded, .. added.Select(pair => pair.Old)],
            Rewritten = rewritten,
        };

        FileSchema SchemaWith(IReadOnlyList<ColumnDefinition> filled) => SchemaOf(before, change, columns, filled);
    }

    /// <summary>The files that stay in the table, but may have to be converted.</summary>
    public List<DeltaAdd> Retained(DeltaSnapshot? before, TableChange change, IReadOnlyList<DeltaColumn> columns)
    {
        if (before is null || columns.Any(column => DeltaSchema.Source(column) is not null)) return [];
        var isRetyped = change.Columns is not null && !SchemaOf(before, change, columns, []).Accepts(FileSchema.Stored(before.Columns));
        if (!isRetyped && !change.Repairs && defaults.ForRetained.Count == 0) return [];
        var removed = change.Removed.Concat(change.Added).Select(file => file.Key).ToHashSet();
        return [.. before.Files.Values.Where(file => !removed.Contains(file.Key))];
    }

    /// <summary>Converts some of those ahead of the commit, which then finds the copies.</summary>
    public async Task<List<DeltaAdd>> PrepareAsync(
        DeltaSnapshot before, TableChange change, IReadOnlyList<DeltaColumn> columns, List<DeltaAdd> files, CancellationToken ct)
    {
        var converted = await ConvertAsync(before.Dataset, files, SchemaOf(before, change, columns, defaults.ForRetained), ct);
        return [.. converted.SelectMany(pair => pair.New)];
    }

    private static FileSchema SchemaOf(
        DeltaSnapshot? before, TableChange change, IReadOnlyList<DeltaColumn> columns, IReadOnlyList<ColumnDefinition> filled) =>
        new(columns, change.PartitionBy ?? before?.Metadata.PartitionColumns ?? []) { Removal = change.Removal, Defaults = filled };

    private async Task<List<(DeltaAdd Old, IReadOnlyList<DeltaAdd> New)>> ConvertAsync(
        string dataset, List<DeltaAdd> files, FileSchema schema, CancellationToken ct)
    {
        var converted = new IReadOnlyList<DeltaAdd>?[files.Count];
        // Only files that are being converted take disk. Footers, and copies that exist, are read many at a time.
        using var disk = new SemaphoreSlim(FileParallelism.For(files.Select(file => file.Size), ct).MaxDegreeOfParallelism);
        var limited = rewriter.Limited(disk);
        await Concurrent.ForEachAsync(Enumerable.Range(0, files.Count), async i =>
        {
            var footer = files[i].Footer ?? await catalog.Footers.ReadAsync(DatasetListing.ObjectOf(dataset, files[i]), ct);
            if (schema.Matches(footer))
                return;
            var copies = await limited.ConvertAsync(dataset, files[i], footer, schema, ct);
            converted[i] = copies is [var one] ? [await FileOrigin.MoveAsync(store, dataset, one, files[i], ct)] : copies;
            // The footers of a large table do not fit the memory.
            converted[i] = [.. converted[i]!.Select(copy => RewriteMarks.Like(Clustering.Like(copy, files[i]), files[i]) with
            {
                Footer = files[i].Footer is null ? null : copy.Footer,
            })];
        }, ct);
        return [.. files.Zip(converted).Where(pair => pair.Second is not null).Select(pair => (pair.First, pair.Second!))];
    }
}
