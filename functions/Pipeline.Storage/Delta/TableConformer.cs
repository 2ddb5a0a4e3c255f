namespace Pipeline.Storage;

/// <summary>
/// Enforces Delta's rule that data files have the names and types of the table's schema. A new file that differs is converted before it is
/// added. When a column's stored type changes, the files that the table retains are rewritten in the same commit.
/// </summary>
internal sealed class TableConformer(IObjectStore store, DatasetCatalog catalog, FileRewriter rewriter, ColumnDefaults defaults)
{
    private const int ParallelFiles = 4;

    // An instance's disk must hold the files that are being converted, and their copies.
    private const long ParallelBytes = 128L << 20;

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
        var removed = change.Removed.Concat(change.Added).Select(file => file.Key).ToHashSet();
        var isRetyped = before is not null && change.Columns is not null && !schema.Accepts(FileSchema.Stored(before.Columns));
        var rewrites = isRetyped || change.Repairs || defaults.ForRetained.Count > 0;
        var retained = rewrites ? before!.Files.Values.Where(file => !removed.Contains(file.Key)).ToList() : [];
        var rewritten = await ConvertAsync(dataset, retained, SchemaWith(defaults.ForRetained), ct);

        var converted = added.ToDictionary(pair => pair.Old.Key, pair => pair.New);
        return change with
        {
            Added = [.. change.Added.SelectMany(file => converted.GetValueOrDefault(file.Key) ?? [file])],
            Discarded = [.. change.Discarded, .. added.Select(pair => pair.Old)],
            Rewritten = rewritten,
        };

        FileSchema SchemaWith(IReadOnlyList<ColumnDefinition> filled) =>
            new(columns, change.PartitionBy ?? before?.Metadata.PartitionColumns ?? []) { Removal = change.Removal, Defaults = filled };
    }

    private async Task<List<(DeltaAdd Old, IReadOnlyList<DeltaAdd> New)>> ConvertAsync(
        string dataset, List<DeltaAdd> files, FileSchema schema, CancellationToken ct)
    {
        var converted = new IReadOnlyList<DeltaAdd>?[files.Count];
        var parallel = (int)Math.Clamp(ParallelBytes / files.Select(file => file.Size).Append(1).Max(), 1, ParallelFiles);
        var options = new ParallelOptions { MaxDegreeOfParallelism = parallel, CancellationToken = ct };
        await Parallel.ForAsync(0, files.Count, options, async (i, token) =>
        {
            var footer = files[i].Footer ?? await catalog.Footers.ReadAsync(DatasetListing.ObjectOf(dataset, files[i]), token);
            if (schema.Matches(footer))
                return;
            var copies = await rewriter.ConvertAsync(dataset, files[i], footer, schema, token);
            converted[i] = copies is [var one] ? [await FileOrigin.MoveAsync(store, dataset, one, files[i], token)] : copies;
            converted[i] = [.. converted[i]!.Select(copy => AddedRows.Like(Clustering.Like(copy, files[i]), files[i]))];
        });
        return [.. files.Zip(converted).Where(pair => pair.Second is not null).Select(pair => (pair.First, pair.Second!))];
    }
}
