using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A data file with its position in the table, from which its row ids follow.</summary>
internal sealed record NumberedFile(int Number, SnapshotFile File)
{
    private const int ParallelFetches = 8;

    /// <summary>Fetches some columns of files, in the same order.</summary>
    public static async Task<ParquetFile[]> FetchAsync(
        DatasetCatalog catalog, IReadOnlyList<NumberedFile> files, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string> partitionBy,
        TaskFolder folder, CancellationToken ct)
    {
        var loaded = await catalog.LoadAsync([.. files.Select(file => file.File)], ct);
        var fetcher = new ParquetFetcher(catalog.Store, catalog.Footers);
        return await Concurrent.SelectAsync([.. files.Zip(loaded)], ParallelFetches, async (file, token) =>
        {
            var local = await fetcher.FetchAsync(file.Second.Slice(columns), folder, token);
            var all = new RowSpan(0, MetadataColumns.FirstRowId(file.First.Number));
            return local.ToFile(partitionBy, file.Second.Partition) with { Spans = [all] };
        }, ct);
    }
}
