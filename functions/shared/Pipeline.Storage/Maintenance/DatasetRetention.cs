using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Keeps the periods after which rows leave datasets, and removes the rows that have expired.</summary>
public sealed class DatasetRetention(IObjectStore store, TableCommitter tables, DatasetListing listing, DatasetCatalog catalog, TimeProvider time)
{
    /// <summary>The period of a dataset; null where it keeps its rows.</summary>
    internal Task<RowRetention?> FindAsync(string dataset, CancellationToken ct) => RowRetention.FindAsync(store, dataset, ct);

    /// <summary>Gives a dataset a period, or takes it away.</summary>
    /// <exception cref="DatasetNotFoundException">There is no such dataset.</exception>
    /// <exception cref="SchemaMismatchException">It has no such column, or that has no times.</exception>
    internal async Task SetAsync(string dataset, RowRetention? retention, CancellationToken ct)
    {
        if (retention is null)
        {
            ObjectName.CheckSegment(dataset);
            await store.DeleteAsync(DatasetFolders.Container, RowRetention.PathOf(dataset), ct);
            return;
        }

        var columns = (await catalog.FindAsync(dataset, ct)).Columns;
        var column = columns.FirstOrDefault(c => SqlNames.Same(c.Name, retention.Column))
            ?? throw new SchemaMismatchException($"Dataset '{dataset}' has no column '{retention.Column}'.{NearestName.Hint(retention.Column, columns.Select(c => c.Name))}");
        if (!RowRetention.IsTime(column.Type)) throw new SchemaMismatchException(
            $"Column '{column.Name}' of dataset '{dataset}' is {column.Type}. Specify a DATE or TIMESTAMP column.");
        retention = retention with { Column = column.Name };
        await store.WriteJsonAsync(DatasetFolders.Container, RowRetention.PathOf(dataset), retention, null, ct);
    }

    /// <summary>Removes a dataset's expired rows. Earlier versions can be read as long as after any other change.</summary>
    /// <returns>How many files were removed or rewritten.</returns>
    public async Task<int> SweepAsync(string dataset, CancellationToken ct)
    {
        if (await FindAsync(dataset, ct) is not { } retention) return 0;
        if (await tables.FindAsync(dataset, ct) is not { } table || ClosedTable.Is(table)) return 0;
        var before = (time.GetUtcNow() - retention.Keep).UtcDateTime;
        var changed = await RemoveWholeFilesAsync(dataset, retention.Column, before, ct);
        var eraser = new TableEraser(store, tables, listing, catalog, catalog.Footers, new ParquetFetcher(store, catalog.Footers), time);
        changed += await eraser.DeleteAsync(dataset, columns => ExpiredRows(columns, retention.Column, before), ct);
        if (changed > 0 && await tables.FindAsync(dataset, ct) is { } after) await listing.Upkeep.VacuumAsync(after, ct);
        return changed;
    }

    // Their statistics show that all their rows have expired, so they are not read.
    private async Task<int> RemoveWholeFilesAsync(string dataset, string column, DateTime before, CancellationToken ct)
    {
        var removed = 0;
        await tables.CommitAsync(dataset, table =>
        {
            var open = ClosedTable.Is(table) ? null : table;
            var files = open?.Files.Values.Where(f => NewestOf(open, f, column) < before).ToList() ?? [];
            removed = files.Count;
            return files.Count == 0 ? null : new TableChange("DELETE") { Removed = files };
        }, ct);
        return removed;
    }

    // A date expires with the end of its day, and a null never does.
    private static SubjectSql? ExpiredRows(IReadOnlyList<ColumnSchema> columns, string name, DateTime before)
    {
        if (columns.FirstOrDefault(c => SqlNames.Same(c.Name, name)) is not { } column || !RowRetention.IsTime(column.Type)) return null;
        var moment = (column.Type == "DATE" ? before.AddDays(-1) : before).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
        var limit = column.Type == "TIMESTAMP WITH TIME ZONE" ? $"TIMESTAMPTZ '{moment}+00'" : $"TIMESTAMP '{moment}'";
        var (min, nulls) = (SqlText.Name($"min_{column.Name}"), SqlText.Name($"nulls_{column.Name}"));
        return new SubjectSql(
            $"coalesce({SqlText.Name(column.Name)} < {limit}, false)", [column],
            new ScanFilter(null, $"coalesce({min} < {limit}, {nulls} IS DISTINCT FROM row_count)", [column], []),
            new ScanFilter(null, "false", [column], []));
    }

    // Null where the statistics do not say, or a row has no time.
    private static DateTime? NewestOf(DeltaSnapshot table, DeltaAdd file, string name)
    {
        if (table.Columns.FirstOrDefault(c => SqlNames.Same(c.Name, name)) is not { } column || !RowRetention.IsTime(column.SqlType))
            return null;
        var newest = table.Metadata.PartitionColumns.Contains(column.Name)
            ? file.PartitionValues.GetValueOrDefault(column.StoredName)
            : NewestOf(DeltaStatistics.Read(file.Stats, [new ColumnSchema(column.Name, column.SqlType)]), column.Name);
        if (!DateTime.TryParse(newest, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out var at)) return null;
        return column.SqlType == "DATE" ? at.AddDays(1) : at;
    }

    private static string? NewestOf(RowGroupStatistics? file, string column) =>
        file?.Columns.GetValueOrDefault(column) is { NullCount: 0 } values ? values.Max : null;
}
