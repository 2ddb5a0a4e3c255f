using System.Data.Common;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Computes statistics for groups of a data file's rows, where those in the log are too coarse to tell periods apart.</summary>
internal static class CalendarColumns
{
    /// <summary>Fetches only some columns of a data file, and runs a query over them as the table <c>t</c>.</summary>
    public static async Task<T> QueryAsync<T>(
        DatasetCatalog datasets, DeltaSnapshot table, DeltaAdd entry, List<ColumnSchema> columns, string query, Func<DbDataReader, T> read,
        CancellationToken ct)
    {
        var snapshot = DatasetCatalog.SnapshotOf(table, [entry]);
        var (schema, file) = (snapshot.Table("t"), (await datasets.LoadAsync(snapshot.Files, ct))[0]);
        using var folder = TaskFolder.Create();
        var slice = file.Slice(columns.Where(column => !table.Metadata.PartitionColumns.Contains(column.Name)));
        var local = await new ParquetFetcher(datasets.Store, datasets.Footers).FetchAsync(slice, folder, ct);
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddTable(schema, [local.ToFile(schema.PartitionColumns, file.Partition)]);
        return await session.RunAsync(query, read, ct);
    }

    /// <summary>The number of rows, and the minimum, the maximum and the nulls of each of the columns c0, c1 and so on.</summary>
    public static string Aggregates(List<ColumnSchema> columns) => string.Join(", ", columns
        .Select((_, i) => $"CAST(min(c{i}) AS VARCHAR), CAST(max(c{i}) AS VARCHAR), count(*) - count(c{i})").Prepend("count(*)"));

    /// <summary>Reads a row that begins with the <see cref="Aggregates"/>.</summary>
    public static RowGroupStatistics ReadStatistics(DbDataReader reader, List<ColumnSchema> columns)
    {
        var known = columns.Index().ToDictionary(column => column.Item.Name, column => StatisticsAt(1 + (3 * column.Index)));
        return new RowGroupStatistics(reader.GetInt64(0), known);

        ColumnStatistics StatisticsAt(int first) => new(Text(first), Text(first + 1), reader.GetInt64(first + 2));

        string? Text(int ordinal) => reader.IsDBNull(ordinal) ? null : reader.GetString(ordinal);
    }
}
