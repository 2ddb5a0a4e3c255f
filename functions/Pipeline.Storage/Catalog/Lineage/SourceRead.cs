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
    public async Task<bool> MayNeedAnyAsync(DeltaSnapshot table, IReadOnlyList<DeltaAdd> files, CancellationToken ct)
    {
        var snapshot = DatasetCatalog.SnapshotOf(table, files);
        var columns = snapshot.Table("t").Columns.Where(column => Period?.Types.GetValueOrDefault(column.Name) == column.Type).ToList();
        if (Period is null || columns.Count < Period.Types.Count) return files.Count > 0;
        var statistics = snapshot.Files.Where(file => file.Rows != 0).Select(StatisticsOf).ToList();
        return (await ScanPruner.KeepRowGroupsAsync(new ScanFilter(null, Period.Predicate, columns, []), statistics, ct)).Contains(true);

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
