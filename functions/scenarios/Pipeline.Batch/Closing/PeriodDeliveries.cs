using BitFaster.Caching.Lru;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Finds the delivered files of a table whose rows may lie in the period of a read.</summary>
/// <remarks>
/// The log's statistics decide for a data file with one delivery. A compaction merges deliveries of several periods, so the calendar
/// columns of such a data file are read.
/// </remarks>
internal sealed class PeriodDeliveries(DatasetCatalog datasets, DeltaSnapshot table, SourceRead read)
{
    // A data file never changes.
    private static readonly ConcurrentLru<string, List<RowGroupStatistics>> s_statistics = new(capacity: 64);

    /// <summary>The deliveries in the period.</summary>
    /// <param name="isWanted">Chooses among the deliveries, so that no data file is read for the others.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async Task<List<FileRecord>> FindAsync(Func<FileRecord, bool> isWanted, CancellationToken ct)
    {
        if (!TableRules.IsMaintained(table)) return [];
        // The rows of COPY INTO, and those that a query has rewritten, cannot be traced to their files.
        var found = FileRecords.Of(table).Values.Where(file => (file.Bytes > 0 || file.IsUntracked) && isWanted(file)).ToList();
        var files = await read.KeepAsync(table, [.. table.Files.Values], ct);
        foreach (var merged in files.Where(UploadOrigin.HasParts))
        {
            var wanted = (await FileRecords.InFilesAsync(datasets.Store, table, [merged], ct)).Where(isWanted).ToList();
            if (wanted.Count > 0) found.AddRange(wanted.IntersectBy(await FindNamesAsync(merged, ct), file => file.Name));
        }

        var single = await FileRecords.InFilesAsync(datasets.Store, table, files.Where(file => !UploadOrigin.HasParts(file)), ct);
        return [.. found.UnionBy(single.Where(isWanted), file => file.Name)];
    }

    private async Task<IEnumerable<string?>> FindNamesAsync(DeltaAdd merged, CancellationToken ct)
    {
        var parts = (await UploadOrigin.PartsAsync(datasets.Store, table.Dataset, merged, ct)).Where(part => part.Rows > 0).ToList();
        var columns = read.ColumnsIn(table);
        if (parts.Count < 2 || merged.DeletionVector is not null || columns.TrueForAll(IsPartition)) return parts.Select(part => part.Name);
        var key = $"{table.Metadata.Id}/{merged.Path}/{string.Join(',', columns.Select(column => column.Name))}";
        if (!s_statistics.TryGet(key, out var statistics))
            s_statistics.AddOrUpdate(key, statistics = await ReadStatisticsAsync(merged, parts, columns, ct));
        return parts.Zip(await read.KeepAsync(columns, statistics, ct)).Where(part => part.Second).Select(part => part.First.Name);
    }

    private bool IsPartition(ColumnSchema column) => table.Metadata.PartitionColumns.Contains(column.Name);

    private Task<List<RowGroupStatistics>> ReadStatisticsAsync(
        DeltaAdd merged, List<UploadPart> parts, List<ColumnSchema> columns, CancellationToken ct) =>
        CalendarColumns.QueryAsync(datasets, table, merged, columns, SelectStatistics(parts, columns), reader =>
        {
            var all = new List<RowGroupStatistics>();
            while (reader.Read()) all.Add(CalendarColumns.ReadStatistics(reader, columns));
            return all;
        }, ct);

    // One row for each part.
    private static string SelectStatistics(List<UploadPart> parts, List<ColumnSchema> columns)
    {
        var starts = new List<long> { 0 };
        foreach (var part in parts.SkipLast(1)) starts.Add(starts[^1] + part.Rows);
        var values = columns.Select((column, i) => $"{SqlText.Name(column.Name)} AS c{i}");
        return $"""
            SELECT {CalendarColumns.Aggregates(columns)}
            FROM (SELECT row_number() OVER () - 1 AS n, {string.Join(", ", values)} FROM t)
            ASOF JOIN (SELECT unnest([{string.Join(", ", starts.Select(SqlText.Number))}]) AS first_row) ON n >= first_row
            GROUP BY first_row ORDER BY first_row
            """;
    }
}
