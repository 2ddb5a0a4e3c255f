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
        var fetched = new ParquetFile[files.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelFetches, CancellationToken = ct };
        await Parallel.ForAsync(0, files.Count, options, async (i, token) =>
        {
            var local = await fetcher.FetchAsync(loaded[i].Slice(columns), folder, token);
            var all = new RowSpan(0, MetadataColumns.FirstRowId(files[i].Number));
            fetched[i] = local.ToFile(partitionBy, loaded[i].Partition) with { Spans = [all] };
        });
        return fetched;
    }
}
