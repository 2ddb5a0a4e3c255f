using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Chooses what a compaction of a clustered table sorts. As in a size-tiered LSM tree, new files are sorted together with the output of
/// earlier sorts that is not much larger: a row is rewritten a logarithmic number of times, and a key lies in one file of each sort.
/// </summary>
/// <param name="catalog">Reads footers and lists.</param>
/// <param name="table">The table.</param>
/// <param name="names">Names the files.</param>
/// <param name="options">The sizes of files.</param>
internal sealed class SortPlanner(DatasetCatalog catalog, DeltaSnapshot table, CompactionNames names, CompactionOptions options)
{
    // Each file of a sort reads from each of its runs.
    private const int MaxRanges = 128;

    private const int MinRowsPerRange = 500_000;

    // Each file may have rows of each part, and lists them.
    private const int MaxListedParts = 500_000;

    // A sort needs memory for a value, however well Parquet compresses it.
    private const int MinBytesPerValue = 2;

    private const int ParallelReads = 8;

    private readonly IReadOnlyList<string> _keys = Clustering.Of(table);
    private readonly List<ColumnSchema> _columns = [.. new FileSchema(table.Columns, table.Metadata.PartitionColumns).Columns];
    private readonly long _taskBytes = Math.Max(1, options.TargetBytes / 2);

    /// <summary>The sorts of the files of one partition and writer.</summary>
    /// <param name="files">The files, oldest first.</param>
    /// <param name="isFull">Whether those that are sorted already are sorted again.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task<List<SortPlan>> PlanAsync(IReadOnlyList<DeltaAdd> files, bool isFull, CancellationToken ct)
    {
        var bySort = files.ToLookup(file => isFull ? null : Clustering.SortOf(file, _keys));
        var (sorts, sources, parts) = (new List<SortPlan>(), new List<Source>(), new HashSet<string>());
        var bytes = 0L;
        foreach (var source in await OpenAsync([.. bySort[null]], ct))
        {
            if (sources.Count > 0 && !Fits([source]))
            {
                sorts.Add(Plan(sources));
                (sources, parts, bytes) = ([], [], 0);
            }

            Add([source]);
        }

        if (sources.Count == 0) return sorts;
        foreach (var earlier in bySort.Where(sort => sort.Key is not null).OrderBy(sort => sort.Sum(BytesOf)))
        {
            if (earlier.Sum(BytesOf) > Math.Max(2 * bytes, _taskBytes)) break;
            var more = await OpenAsync([.. earlier], ct);
            if (!Fits(more)) break;
            Add(more);
        }

        return [.. sorts, Plan(sources)];

        bool Fits(IReadOnlyList<Source> more) => MinRanges(bytes + more.Sum(source => source.Bytes)) <= MaxRangesFor(
            parts.Count + more.SelectMany(source => source.Parts).Distinct().Count(part => !parts.Contains(part)));

        void Add(IReadOnlyList<Source> more)
        {
            sources.AddRange(more);
            parts.UnionWith(more.SelectMany(source => source.Parts));
            bytes += more.Sum(source => source.Bytes);
        }
    }

    private static long MaxRangesFor(int parts) => Math.Clamp(MaxListedParts / Math.Max(1, parts), 1, MaxRanges);

    private long MinRanges(long bytes) => Math.Max(1, (bytes + _taskBytes - 1) / _taskBytes);

    private long BytesOf(DeltaAdd file) => BytesOf(file.Size, DeltaStatistics.Rows(file.Stats) ?? 0);

    private long BytesOf(long stored, long rows) => Math.Max(stored, rows * _columns.Count * MinBytesPerValue);

    private Task<Source[]> OpenAsync(List<DeltaAdd> files, CancellationToken ct) =>
        Concurrent.SelectAsync(files, ParallelReads, OpenAsync, ct);

    private async Task<Source> OpenAsync(DeltaAdd file, CancellationToken ct)
    {
        List<Piece> pieces = DeltaStatistics.Rows(file.Stats) is { } rows && BytesOf(file) <= _taskBytes ? [new(null, rows, BytesOf(file))]
            : [.. (await catalog.Footers.ReadAsync(DatasetListing.ObjectOf(table.Dataset, file), ct)).RowGroups.Select((group, at) =>
                new Piece(at, group.Rows, BytesOf(group.Chunks.Sum(chunk => chunk.CompressedBytes), group.Rows)))];
        var parts = await OriginParts.ReadAsync(catalog.Store, table.Dataset, file, ct);
        return new Source(file, pieces, parts.ConvertAll(part => part.Part));
    }

    private SortPlan Plan(List<Source> sources)
    {
        var (first, parts) = (sources[0].File, sources.SelectMany(source => source.Parts).Distinct().ToList());
        var pieces = sources.SelectMany((source, number) => source.Pieces.Select(piece => (Number: number, Piece: piece))).ToList();
        var runs = Batches.Of(pieces, piece => piece.Piece.Bytes, (bytes, next) => bytes + next > _taskBytes, options.MaxFiles);

        var rows = pieces.Sum(piece => piece.Piece.Rows);
        var ranges = Math.Max(MinRanges(sources.Sum(source => source.Bytes)), Math.Min(rows / MinRowsPerRange, MaxRangesFor(parts.Count)));
        List<string> targets = [.. Enumerable.Range(0, (int)Math.Clamp(rows, 1, ranges)).Select(_ => names.File(first))];
        return new SortPlan(
            sources.ConvertAll(source => SortSource.Of(source.File)), _columns,
            [.. _keys.Select(key => _columns.FindIndex(column => column.Name == key))], parts,
            runs.ConvertAll(run => new SortRun(names.Run(first), Inputs(run), run.Sum(piece => piece.Piece.Rows))),
            targets, Clustering.TagOf(_keys, targets[0]));

        static List<SortInput> Inputs(List<(int Number, Piece Piece)> run) => [.. run.GroupBy(p => p.Number, p => p.Piece.RowGroup)
            .Select(groups => new SortInput(groups.Key, groups.Contains(null) ? null : [.. groups.OfType<int>()]))];
    }

    // A whole file, or a row group of one that is too large for a run.
    private sealed record Piece(int? RowGroup, long Rows, long Bytes);

    private sealed record Source(DeltaAdd File, List<Piece> Pieces, List<string> Parts)
    {
        public long Bytes { get; } = Pieces.Sum(piece => piece.Bytes);
    }
}
