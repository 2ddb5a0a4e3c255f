using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Finds the files of a table that may have the keys of some rows, by the ranges in the log's statistics.</summary>
internal static class KeyFilter
{
    /// <summary>For each file, whether it may.</summary>
    /// <param name="session">A session that has the rows.</param>
    /// <param name="rows">Their table or subquery.</param>
    /// <param name="keys">The columns of the key, with the types that the files have.</param>
    /// <param name="files">The files.</param>
    /// <param name="ct">Cancels the work.</param>
    public static async Task<IReadOnlyList<bool>> MayMatchAsync(
        DuckDbSession session, string rows, IReadOnlyList<ColumnSchema> keys, IEnumerable<DeltaAdd> files, CancellationToken ct)
    {
        var conditions = new List<string> { "true" };
        // The statistics of other types may not order as SQL does.
        foreach (var key in keys.Where(key =>
            key.Type is "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "VARCHAR" or "DATE" or "TIMESTAMP"))
        {
            var value = $"CAST({SqlText.Name(key.Name)} AS {key.Type})";
            var sql = $"SELECT CAST(min({value}) AS VARCHAR), CAST(max({value}) AS VARCHAR) FROM {rows} HAVING count({value}) = count(*)";
            var condition = await session.RunAsync(sql, reader => !reader.Read() || reader.IsDBNull(0) ? "true"
                : $"coalesce({SqlText.Name($"max_{key.Name}")} >= {SqlText.Literal(reader.GetString(0))} "
                    + $"AND {SqlText.Name($"min_{key.Name}")} <= {SqlText.Literal(reader.GetString(1))}, true)", ct);
            // No SQL text can hold that character.
            if (!condition.Contains('\0', StringComparison.Ordinal)) conditions.Add(condition);
        }

        var unknown = new RowGroupStatistics(1, new Dictionary<string, ColumnStatistics>());
        return await ScanPruner.KeepRowGroupsAsync(
            new ScanFilter(null, string.Join(" AND ", conditions), keys, []),
            [.. files.Select(file => DeltaStatistics.Read(file.Stats, keys) ?? unknown)], ct);
    }
}
