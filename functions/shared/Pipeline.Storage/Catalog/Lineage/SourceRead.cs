using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The version of a table that a result was computed from.</summary>
/// <param name="Dataset">The table's name at the time.</param>
/// <param name="TableId">Its Delta id.</param>
/// <param name="Version">The version.</param>
/// <param name="Period">Which of its rows were read; null for all.</param>
internal sealed record SourceRead(
    string Dataset, string TableId, long Version,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] PeriodFilter? Period = null)
{
    /// <summary>Whether some data files of the table may have rows of the period, by what the log says of them.</summary>
    public async Task<bool> MayNeedAnyAsync(DeltaSnapshot table, IReadOnlyList<DeltaAdd> files, CancellationToken ct) =>
        (await KeepAsync(table, files, ct)).Count > 0;

    /// <summary>The columns of the period; none without a period, or if the table no longer has those columns.</summary>
    public List<ColumnSchema> ColumnsIn(DeltaSnapshot table)
    {
        var columns = DatasetCatalog.SnapshotOf(table, []).Table("t").Columns
            .Where(column => Period?.Types.GetValueOrDefault(column.Name) == column.Type).ToList();
        return columns.Count == Period?.Types.Count ? columns : [];
    }

    /// <summary>For the statistics of some groups of rows, whether each group may have rows of the period.</summary>
    public Task<IReadOnlyList<bool>> KeepAsync(
        List<ColumnSchema> columns, IReadOnlyList<RowGroupStatistics> groups, CancellationToken ct) =>
        ScanPruner.KeepRowGroupsAsync(new ScanFilter(null, Period?.Predicate, columns, []), groups, ct);

    /// <summary>Those of some data files that may have rows of the period, by what the log says of them.</summary>
    public async Task<IReadOnlyList<DeltaAdd>> KeepAsync(DeltaSnapshot table, IReadOnlyList<DeltaAdd> files, CancellationToken ct)
    {
        var (snapshot, columns) = (DatasetCatalog.SnapshotOf(table, files), ColumnsIn(table));
        if (columns.Count == 0) return files;
        var filled = snapshot.Files.Where(file => file.Rows != 0).ToList();
        var isKept = await KeepAsync(columns, filled.ConvertAll(StatisticsOf), ct);
        return [.. filled.Where((_, i) => isKept[i]).Select(file => file.Entry!)];

        RowGroupStatistics StatisticsOf(SnapshotFile file)
        {
            var logged = DeltaStatistics.Read(file.Statistics, columns);
            var known = logged?.Columns.ToDictionary() ?? [];
            // Engines differ in whether an empty value is null.
            foreach (var (name, value) in snapshot.PartitionColumns.Zip(file.Partition))
                known[name] = string.IsNullOrEmpty(value) ? new(null, null, null) : new(value, value, 0);
            return new RowGroupStatistics(logged?.RowCount ?? 1, known);
        }
    }
}
