using System.Globalization;
using System.Text.Json;
using Npgsql;

namespace Pipeline.EndToEnd.PostgresDialect;

/// <summary>What a server answers to a statement, as the text that it sends.</summary>
internal sealed record SqlResult(IReadOnlyList<(string Name, string Type)> Columns, IReadOnlyList<string?[]> Rows, PostgresException? Error)
{
    private bool HasQuotient { get; init; }

    public static async Task<SqlResult> OfAsync(NpgsqlConnection connection, string sql)
    {
        try
        {
            await using var command = connection.CreateCommand();
            command.CommandText = sql;
            command.AllResultTypesAreUnknown = true;
            await using var reader = await command.ExecuteReaderAsync();
            var indexes = Enumerable.Range(0, reader.FieldCount).ToList();
            var columns = indexes.ConvertAll(i => (reader.GetName(i), reader.GetPostgresType(i).Name));
            var rows = new List<string?[]>();
            while (await reader.ReadAsync()) rows.Add([.. indexes.Select(i => reader.IsDBNull(i) ? null : reader.GetString(i))]);
            return new SqlResult(columns, rows, null) { HasQuotient = sql.Contains('/') || sql.Contains("avg(") };
        }
        catch (PostgresException e)
        {
            return new SqlResult([], [], e);
        }
    }

    /// <summary>The first difference from PostgreSQL's result in names, types or values; null if there is none.</summary>
    public string? DifferenceFrom(SqlResult expected)
    {
        var isAlike = Columns.Count == expected.Columns.Count
            && Columns.Zip(expected.Columns).All(pair => pair.First.Name == pair.Second.Name && Carries(pair.First.Type, pair.Second.Type));
        return isAlike ? RowDifferenceFrom(expected) : $"columns {string.Concat(Columns)}, not {string.Concat(expected.Columns)}";
    }

    public string? RowDifferenceFrom(SqlResult expected)
    {
        if (Rows.Count != expected.Rows.Count) return $"{Rows.Count} rows, not {expected.Rows.Count}";
        foreach (var (number, (row, expectedRow)) in Rows.Zip(expected.Rows).Index())
        {
            foreach (var (value, wanted, column) in row.Zip(expectedRow, Columns))
            {
                if (value == wanted || (value is not null && wanted is not null && IsSame(value, wanted, column.Type))) continue;
                return $"row {number + 1} has [{value ?? "NULL"}], not [{wanted ?? "NULL"}]";
            }
        }

        return null;
    }

    private static bool Carries(string type, string expected) => type == expected
        || (type, expected) is ("double precision", "numeric") or ("json", "jsonb") or ("text", "character varying" or "character")
            or ("text[]", "character varying[]" or "character[]");

    private bool IsSame(string value, string expected, string type) => type switch
    {
        "double precision" => IsClose(value, expected, 1e-11),
        "real" => IsClose(value, expected, 1e-6),
        // PostgreSQL chooses the scale of each quotient. NumericTests checks all digits of ours.
        "numeric" when HasQuotient && value.Split('.') is [_, { Length: >= 16 }] => IsClose(value, expected, 1e-11),
        "numeric" => WithoutTrailingZeros(value) == WithoutTrailingZeros(expected),
        "timestamp with time zone" => IsSameInLocalMeanTime(value, expected),
        "json" => JsonElement.DeepEquals(JsonElement.Parse(value), JsonElement.Parse(expected)),
        _ => false,
    };

    // Before standard time, offsets have seconds. The endpoint prints the same instant with an offset in minutes.
    private static bool IsSameInLocalMeanTime(string value, string expected)
    {
        if (expected is not [.. var local, ('+' or '-') and var sign, _, _, ':', _, _, ':', _, _]) return false;
        var offset = TimeSpan.Parse(expected[^8..], CultureInfo.InvariantCulture);
        var instant = DateTime.Parse(local, CultureInfo.InvariantCulture) - (sign == '+' ? offset : -offset);
        return DateTimeOffset.Parse(value, CultureInfo.InvariantCulture).UtcDateTime == instant;
    }

    // PostgreSQL rounds some numerics to 16 decimal places.
    private static bool IsClose(string value, string expected, double tolerance) =>
        double.TryParse(value, CultureInfo.InvariantCulture, out var one)
            && double.TryParse(expected, CultureInfo.InvariantCulture, out var other)
        && double.IsFinite(other) && Math.Abs(one - other) <= (tolerance * Math.Abs(other)) + 1e-16;

    private static string WithoutTrailingZeros(string number) => number.Contains('.') ? number.TrimEnd('0').TrimEnd('.') : number;
}
