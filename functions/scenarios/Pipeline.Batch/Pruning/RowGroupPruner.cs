using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Applies a filter to the statistics of a table's files: first to those in its log, then to those in their footers.</summary>
internal sealed class RowGroupPruner(IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string> partitionColumns, ScanFilter? filter)
{
    // With the names that files have for them.
    private readonly List<ColumnSchema> _filtered = [.. (filter?.StatisticsColumns ?? [])
        .Select(wanted => columns.FirstOrDefault(own => SqlNames.Same(own.Name, wanted.Name)) ?? wanted)];

    /// <summary>The files that neither their partition nor the log rules out.</summary>
    public async Task<List<SnapshotFile>> KeepFilesAsync(IReadOnlyList<SnapshotFile> all, CancellationToken ct)
    {
        var files = all.ToList();
        if (filter?.Partitions is not null)
        {
            var schema = new TableSchema("", columns) { PartitionColumns = partitionColumns };
            var matches = await ScanPruner.KeepPartitionsAsync(filter, schema, files.ConvertAll(file => ValuesOf(file.Partition)), ct);
            files = [.. files.Where((_, i) => matches[i])];
        }

        if (filter?.Statistics is null) return files;
        var logged = files.ConvertAll(file => file.Footer is null && DeltaStatistics.Read(file.Statistics, _filtered) is { } statistics
            ? Complete(statistics, file.Partition, file.Deletes) : null);
        var kept = await ScanPruner.KeepRowGroupsAsync(filter, [.. logged.OfType<RowGroupStatistics>()], ct);
        var next = 0;
        return [.. files.Where((_, i) => logged[i] is null || kept[next++])];
    }

    /// <summary>For each of some files, the numbers of the row groups that its footer does not rule out.</summary>
    public async Task<List<List<int>>> KeepRowGroupsAsync(IReadOnlyList<DatasetFile> files, CancellationToken ct)
    {
        var kept = files.Select(file => Enumerable.Range(0, file.Footer.RowGroups.Count).ToList()).ToList();
        if (filter?.Statistics is null) return kept;
        List<RowGroupStatistics> statistics = [.. files.SelectMany(file =>
            file.Footer.RowGroups.Select(group => Complete(Read(file.Footer, group), file.Partition, file.Deletes)))];
        var matches = await ScanPruner.KeepRowGroupsAsync(filter, statistics, ct);
        var next = 0;
        return kept.ConvertAll(groups => groups.FindAll(_ => matches[next++]));
    }

    private Dictionary<string, string?> ValuesOf(IReadOnlyList<string?> partition) =>
        partitionColumns.Zip(partition).ToDictionary(pair => pair.First, pair => pair.Second, StringComparer.OrdinalIgnoreCase);

    // A file that has a string column in another type orders its values in another way.
    private RowGroupStatistics Read(ParquetFooter footer, ParquetRowGroup group)
    {
        var found = new Dictionary<string, ColumnStatistics>(StringComparer.OrdinalIgnoreCase);
        foreach (var (stored, chunk) in footer.Columns.Zip(group.Chunks))
        {
            if (_filtered.Find(own => SqlNames.Same(own.StoredName, stored.Name)) is { } column
                && (column.Type == stored.Type || column.Type != "VARCHAR"))
                found[column.Name] = new ColumnStatistics(chunk.Statistics.Min, chunk.Statistics.Max, chunk.Statistics.NullCount);
        }

        return new RowGroupStatistics(group.Rows, found);
    }

    // A partition column has one value in a file, and any of the file's deleted rows may be in a row group.
    private RowGroupStatistics Complete(RowGroupStatistics statistics, IReadOnlyList<string?> partition, DeletionVector? deletes)
    {
        var all = new Dictionary<string, ColumnStatistics>(statistics.Columns, StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in partitionColumns.Zip(partition))
            all[name] = new ColumnStatistics(value, value, value is null ? statistics.RowCount : 0);
        return statistics with { Columns = all, Deleted = deletes?.Cardinality ?? 0 };
    }
}
