namespace Pipeline.Sql;

/// <summary>
/// Writes many values as a few string constants. In a syntax tree, each constant takes about a kilobyte, and a query is parsed many times.
/// </summary>
internal static class PackedValues
{
    /// <summary>The name of a column of <see cref="Select"/>.</summary>
    public static string Column(int index) => $"c{SqlText.Number(index)}";

    /// <summary>A query with these columns of strings, which have the same number of rows, and at least one.</summary>
    public static string Select(IReadOnlyList<IReadOnlyList<string?>> columns)
    {
        var lists = columns.Select((values, i) => $"unnest({Split(values)}) AS {Column(i)}");
        var items = columns.Select((_, i) => $"{Unescape(Column(i))} AS {Column(i)}");
        return $"SELECT {string.Join(", ", items)} FROM (SELECT {string.Join(", ", lists)}) AS packed";
    }

    /// <summary>A list of at least one string.</summary>
    public static string List(IReadOnlyList<string?> values) => $"list_transform({Split(values)}, lambda item: {Unescape("item")})";

    /// <summary>Whether SQL may have packed values.</summary>
    public static bool AreIn(string sql) => sql.Contains("string_split('", StringComparison.Ordinal);

    private static string Split(IReadOnlyList<string?> values) =>
        $"string_split({SqlText.Literal(string.Join('|', values.Select(Escape)))}, '|')";

    private static string Unescape(string value) =>
        $"replace(replace(replace(replace(nullif({value}, '^'), '^3', chr(34)), '^2', chr(39)), '^1', '|'), '^0', '^')";

    // DuckDB doubles the quotes of a constant or name that it prints in quadratic time, so there are none.
    public static string Escape(string? value) => value is null ? "^" : value
        .Replace("^", "^0", StringComparison.Ordinal).Replace("|", "^1", StringComparison.Ordinal)
        .Replace("'", "^2", StringComparison.Ordinal).Replace("\"", "^3", StringComparison.Ordinal);
}
