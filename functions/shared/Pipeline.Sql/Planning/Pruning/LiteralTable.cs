using System.Text.Json;

namespace Pipeline.Sql;

/// <summary>Writes rows of strings as a query.</summary>
internal static class LiteralTable
{
    /// <summary>The column with each row's number, from 0.</summary>
    public const string Number = SplitNames.Prefix + "number";

    /// <summary>A SELECT of <see cref="Number"/> and of the values, cast to their columns' types.</summary>
    public static string Sql<T>(IReadOnlyList<ColumnSchema> columns, IReadOnlyList<T> rows, Func<T, int, string?> value)
    {
        // A string for each column: DuckDB takes long over the thousands of literals that the values would be.
        var lists = columns.Select((column, i) =>
        {
            var json = SqlText.Literal(JsonSerializer.Serialize(rows.Select(row => value(row, i))));
            return $"CAST(unnest(from_json({json}, '[\"VARCHAR\"]')) AS {column.Type}) AS {SqlText.Name(column.Name)}";
        });
        return $"SELECT {string.Join(", ", lists.Prepend($"unnest(range({SqlText.Number(rows.Count)})) AS {Number}"))}";
    }
}
