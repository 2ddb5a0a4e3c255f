using System.Globalization;

namespace Pipeline.Sql;

/// <summary>Decides with DuckDB which partitions and row groups a scan can skip.</summary>
internal static class ScanPruner
{
    /// <summary>The relation with all row groups, which a predicate may also read.</summary>
    internal const string Groups = SplitNames.Prefix + "groups";

    /// <summary>Its column with <see cref="RowGroupStatistics.Deleted"/>.</summary>
    internal const string Deleted = SplitNames.Prefix + "deleted";

    /// <summary>For each partition, whether it may hold rows that the filter lets through.</summary>
    /// <param name="filter">The filter; null keeps everything.</param>
    /// <param name="schema">The table.</param>
    /// <param name="partitions">Each partition's values by column name.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public static Task<IReadOnlyList<bool>> KeepPartitionsAsync(
        ScanFilter? filter, TableSchema schema, IReadOnlyList<IReadOnlyDictionary<string, string?>> partitions, CancellationToken cancellationToken)
    {
        var columns = schema.Columns.Where(c => schema.PartitionColumns.Contains(c.Name, StringComparer.OrdinalIgnoreCase)).ToList();
        return KeepAsync(filter?.Partitions, columns, partitions, (values, c) => values.FirstOrDefault(v => string.Equals(v.Key, columns[c].Name, StringComparison.OrdinalIgnoreCase)).Value, cancellationToken);
    }

    /// <summary>For each row group, whether it may hold rows that the filter lets through.</summary>
    /// <param name="filter">The filter; null keeps everything.</param>
    /// <param name="rowGroups">The row groups.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public static Task<IReadOnlyList<bool>> KeepRowGroupsAsync(
        ScanFilter? filter, IReadOnlyList<RowGroupStatistics> rowGroups, CancellationToken cancellationToken)
    {
        if (filter?.Statistics is null)
        {
            return Task.FromResult<IReadOnlyList<bool>>([.. Enumerable.Repeat(true, rowGroups.Count)]);
        }

        var columns = filter.StatisticsColumns.SelectMany(c => new[]
        {
            new ColumnSchema($"min_{c.Name}", c.Type), new ColumnSchema($"max_{c.Name}", c.Type), new ColumnSchema($"nulls_{c.Name}", "BIGINT"),
        }).Append(new ColumnSchema(Deleted, "BIGINT")).Append(new ColumnSchema("row_count", "BIGINT")).ToList();
        return KeepAsync(filter.Statistics, columns, rowGroups, (group, c) =>
        {
            if (c == columns.Count - 1) return group.RowCount.ToString(CultureInfo.InvariantCulture);
            if (c == columns.Count - 2) return group.Deleted.ToString(CultureInfo.InvariantCulture);
            var statistics = group.Columns.FirstOrDefault(s => string.Equals(s.Key, filter.StatisticsColumns[c / 3].Name, StringComparison.OrdinalIgnoreCase)).Value;
            return (c % 3) switch
            {
                0 => statistics?.Min,
                1 => statistics?.Max,
                _ => statistics?.NullCount?.ToString(CultureInfo.InvariantCulture),
            };
        }, cancellationToken);
    }

    /// <summary>For the partition values of some files, whether a predicate is true; null if it fails on any.</summary>
    internal static Task<bool[]?> TryMatchPartitionsAsync(
        string predicate, TableSchema schema, IReadOnlyList<IReadOnlyList<string?>> partitions, CancellationToken ct)
    {
        List<ColumnSchema> columns =
            [.. schema.PartitionColumns.Select(name => schema.Columns.First(own => SqlNames.Same(own.Name, name)))];
        return TryMatchAsync(predicate, columns, partitions, (values, i) => values[i], ct);
    }

    private static async Task<IReadOnlyList<bool>> KeepAsync<T>(
        string? predicate, List<ColumnSchema> columns, IReadOnlyList<T> rows, Func<T, int, string?> value,
        CancellationToken cancellationToken) =>
        (predicate is null ? null : await TryMatchAsync(predicate, columns, rows, value, cancellationToken))
        ?? [.. Enumerable.Repeat(true, rows.Count)];

    private static async Task<bool[]?> TryMatchAsync<T>(
        string predicate, List<ColumnSchema> columns, IReadOnlyList<T> rows, Func<T, int, string?> value,
        CancellationToken cancellationToken)
    {
        if (rows.Count == 0) return [];
        var sql = $"WITH {Groups} AS ({LiteralTable.Sql(columns, rows, value)})"
            + $" SELECT {LiteralTable.Number} FROM {Groups} WHERE {predicate}";
        using var session = DuckDbSession.RentForPlanning();
        try
        {
            return await session.RunAsync(sql, reader =>
            {
                var kept = new bool[rows.Count];
                while (reader.Read())
                {
                    kept[reader.GetInt64(0)] = true;
                }

                return kept;
            }, cancellationToken);
        }
        catch (Exception e) when (e is SqlExecutionException or SqlMemoryException or SqlTimeoutException)
        {
            // A condition that fails on a value, such as a cast, may never meet that value in the query itself.
            return null;
        }
    }
}
