using System.Globalization;
using Npgsql;
using Pipeline.Sql;

namespace Pipeline.Postgres;

/// <summary>
/// Chooses the decimal places of plain <c>numeric</c> columns. DuckDB has 38 digits and adds the scales of factors, so a product of two
/// columns with 18 places overflows at 100. There are only two choices, so that a column's type rarely changes with its values.
/// </summary>
internal static class NumericScales
{
    private const int DefaultScale = 9;
    private const long MaxScannedBytes = 256 << 20;

    /// <summary>The scale of each such column; null if there is none. Of a large table, only a sample is checked.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="table">The table.</param>
    /// <param name="requested">The scale that the user has set, if any.</param>
    /// <param name="size">The table's estimated size.</param>
    /// <param name="ct">Cancels the query.</param>
    public static async Task<Dictionary<string, int>?> FindAsync(
        NpgsqlConnection connection, PostgresTable table, int? requested, (long Rows, long Bytes) size, CancellationToken ct)
    {
        var columns = table.Columns.Where(column => column is { IsPlainNumeric: true, Type: not null }).ToList();
        if (columns.Count == 0) return null;
        if (requested is { } scale) return columns.ToDictionary(column => column.Name, _ => scale);

        var share = (double)MaxScannedBytes / size.Bytes;
        var sample = share >= 1 ? ""
            : table.CanSample ? string.Create(CultureInfo.InvariantCulture, $"TABLESAMPLE SYSTEM ({100 * share:R}) REPEATABLE (0)")
            : string.Create(CultureInfo.InvariantCulture, $"LIMIT {(long)(size.Rows * share)}");
        var checks = string.Join(", ", columns.Select(column => $"coalesce(bool_or({HasMorePlaces(column)}), false)"));
        var rows = $"SELECT {string.Join(", ", columns.Select(column => column.Sql))} FROM {table.Sql} {sample}";
        var found = await connection.QueryAsync($"SELECT ARRAY[{checks}] FROM ({rows}) t", [], row => row.GetFieldValue<bool[]>(0), ct);
        return columns.Zip(found[0]).ToDictionary(pair => pair.First.Name, pair => pair.Second ? PostgresColumn.MaxScale : DefaultScale);
    }

    private static string HasMorePlaces(PostgresColumn column) => column.Depth == 0
        ? HasMorePlaces($"t.{column.Sql}")
        : $"EXISTS (SELECT FROM unnest(t.{column.Sql}) u(item) WHERE {HasMorePlaces("u.item")})";

    private static string HasMorePlaces(string value) => $"{value} <> round({value}, {SqlText.Number(DefaultScale)})";
}
