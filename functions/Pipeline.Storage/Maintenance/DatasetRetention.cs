using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Keeps the periods after which rows leave datasets, and removes those whose time is over: a file goes once the newest of its rows is too old.</summary>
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
        var column = columns.FirstOrDefault(c => NameScope.Same(c.Name, retention.Column))
            ?? throw new SchemaMismatchException($"Dataset '{dataset}' has no column '{retention.Column}'.{NearestName.Hint(retention.Column, columns.Select(c => c.Name))}");
        if (!RowRetention.IsTime(column.Type)) throw new SchemaMismatchException(
            $"Column '{column.Name}' of dataset '{dataset}' is {column.Type}. Specify a DATE or TIMESTAMP column.");
        retention = retention with { Column = column.Name };
        await store.WriteJsonAsync(DatasetFolders.Container, RowRetention.PathOf(dataset), retention, null, ct);
    }

    /// <summary>Removes the files of a dataset whose rows are all too old, in one commit. Earlier versions can be read as long as after any other change.</summary>
    /// <returns>How many files left it.</returns>
    public async Task<int> SweepAsync(string dataset, CancellationToken ct)
    {
        if (await FindAsync(dataset, ct) is not { } retention || await tables.FindAsync(dataset, ct) is null) return 0;
        var before = (time.GetUtcNow() - retention.Keep).UtcDateTime;
        var removed = 0;
        var after = await tables.CommitAsync(dataset, table =>
        {
            var open = ClosedTable.Is(table) ? null : table;
            var files = open?.Files.Values.Where(f => NewestOf(open, f, retention.Column) < before).ToList() ?? [];
            removed = files.Count;
            return files.Count == 0 ? null : new TableChange("DELETE") { Removed = files };
        }, ct);
        if (removed > 0 && after is not null) await listing.Upkeep.VacuumAsync(after, ct);
        return removed;
    }

    // Null where nobody knows, and the file stays.
    private static DateTime? NewestOf(DeltaSnapshot table, DeltaAdd file, string name)
    {
        if (table.Columns.FirstOrDefault(c => NameScope.Same(c.Name, name)) is not { } column || !RowRetention.IsTime(column.SqlType))
            return null;
        var newest = table.Metadata.PartitionColumns.Contains(column.Name)
            ? file.PartitionValues.GetValueOrDefault(column.StoredName)
            : DeltaStatistics.Read(file.Stats, [new ColumnSchema(column.Name, column.SqlType)])?.Columns.GetValueOrDefault(column.Name)?.Max;
        if (!DateTime.TryParse(newest, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out var at)) return null;
        return column.SqlType == "DATE" ? at.AddDays(1) : at;
    }
}
