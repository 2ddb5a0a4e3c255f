using System.Text.Json;

namespace Pipeline.Sql;

/// <summary>What a log says about the values that a key's origin has in some files.</summary>
/// <param name="Source">The origin.</param>
/// <param name="Type">The type of its column.</param>
/// <param name="Files">The statistics of each file.</param>
internal sealed record KeyStatistics(KeySource Source, string Type, IReadOnlyList<RowGroupStatistics> Files);

/// <summary>Some values of a <see cref="RangeKey"/>.</summary>
/// <param name="Ranges">Their bounds, inclusive, as SQL.</param>
/// <param name="HasNull">Whether null is among them.</param>
internal sealed record KeyRanges(IReadOnlyList<(string Min, string Max)> Ranges, bool HasNull)
{
    // More are replaced by the one range that holds them all.
    private const int MaxRanges = 32;

    /// <summary>Ranges that hold every key in some files; null if the bounds of a file are not known.</summary>
    /// <param name="changes">The files.</param>
    /// <param name="type">The key's type.</param>
    /// <param name="ct">Cancels the work.</param>
    public static async Task<KeyRanges?> OfAsync(IReadOnlyList<KeyStatistics> changes, string type, CancellationToken ct)
    {
        var (selects, hasNull) = (new List<string>(), false);
        foreach (var (source, own, files) in changes)
        {
            var columns = files.Where(file => file.RowCount > 0)
                .Select(file => (file.RowCount, Known: file.Columns.GetValueOrDefault(source.Column) ?? new(null, null, null))).ToList();
            hasNull |= columns.Exists(column => column.Known.NullCount != 0);
            var bounds = columns.Where(column => column.Known.NullCount != column.RowCount).Select(column => column.Known).ToList();
            selects.Add($"SELECT {source.Apply($"TRY_CAST(a AS {own})")} AS low, {source.Apply($"TRY_CAST(b AS {own})")} AS high "
                + $"FROM (SELECT {Unnest(bounds.Select(known => known.Min))} AS a, {Unnest(bounds.Select(known => known.Max))} AS b)");
        }

        var rows = await ReadAsync($"""
            SELECT CAST(low AS VARCHAR), CAST(high AS VARCHAR), CAST(max(high) OVER () AS VARCHAR)
            FROM (SELECT DISTINCT * FROM ({string.Join(" UNION ALL ", selects)})) ORDER BY low, high
            """, ct);
        if (rows is null) return null;
        var ranges = rows.Count > MaxRanges ? [(rows[0].Low, rows[0].Last)] : rows.ConvertAll(row => (row.Low, row.High));
        return new KeyRanges(ranges.ConvertAll(range => (Constant(range.Item1), Constant(range.Item2))), hasNull);

        string Constant(string text) => $"CAST({SqlText.Literal(text)} AS {type})";
    }

    /// <summary>The condition that a key is among them. It is null for a null that is not.</summary>
    public string Contains(string key) => Any(range => $"{key} BETWEEN {range.Min} AND {range.Max}", $"{key} IS NULL");

    /// <summary>For each file, whether it may have such a key.</summary>
    public Task<IReadOnlyList<bool>> OverlapsAsync(KeyStatistics files, CancellationToken ct)
    {
        var column = files.Source.Column;
        var (min, max) = (files.Source.Apply(SqlText.Name($"min_{column}")), files.Source.Apply(SqlText.Name($"max_{column}")));
        var nulls = SqlText.Name($"nulls_{column}");
        var overlaps =
            Any(range => $"({nulls} IS DISTINCT FROM row_count AND {max} >= {range.Min} AND {min} <= {range.Max})", $"{nulls} > 0");
        var filter = new ScanFilter(null, $"coalesce({overlaps}, true)", [new ColumnSchema(column, files.Type)], []);
        return ScanPruner.KeepRowGroupsAsync(filter, files.Files, ct);
    }

    private string Any(Func<(string Min, string Max), string> inRange, string isNull) =>
        $"({string.Join(" OR ", Ranges.Select(inRange).Concat(HasNull ? [isNull] : []).DefaultIfEmpty("false"))})";

    private static string Unnest(IEnumerable<string?> values) =>
        $"unnest(from_json({SqlText.Literal(JsonSerializer.Serialize(values))}, '[\"VARCHAR\"]'))";

    private static async Task<List<(string Low, string High, string Last)>?> ReadAsync(string sql, CancellationToken ct)
    {
        using var session = DuckDbSession.RentForPlanning();
        return await session.RunAsync(sql, reader =>
        {
            var rows = new List<(string Low, string High, string Last)>();
            while (reader.Read())
            {
                // SQL cannot spell a NUL character.
                if (reader.IsDBNull(0) || reader.IsDBNull(1) || $"{reader.GetString(0)}{reader.GetString(1)}".Contains('\0'))
                    return null;
                rows.Add((reader.GetString(0), reader.GetString(1), reader.GetString(2)));
            }

            return rows;
        }, ct);
    }
}
