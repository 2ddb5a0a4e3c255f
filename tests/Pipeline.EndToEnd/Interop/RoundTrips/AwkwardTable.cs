namespace Pipeline.EndToEnd.Interop.RoundTrips;

/// <summary>A type, and values of it that readers are known to get wrong.</summary>
/// <param name="Name">The column's name.</param>
/// <param name="Type">Its type.</param>
/// <param name="Values">The values, as strings that DuckDB casts to the type.</param>
internal sealed record AwkwardColumn(string Name, string Type, params string[] Values)
{
    /// <summary>The column's type in PostgreSQL; null if it has none that prints alike.</summary>
    public string? PostgresType { get; init; }

    /// <summary>SQL that gives the value from the string <c>v</c>, where a file without types has it as one.</summary>
    public string FromString { get; init; } = $"TRY_CAST(v AS {Type})";

    public bool IsNested => Type.EndsWith(']') || Type.StartsWith("STRUCT", StringComparison.Ordinal)
        || Type.StartsWith("MAP", StringComparison.Ordinal);
}

/// <summary>A random table with a column of each type. Its rows are told apart by <c>id</c>.</summary>
/// <param name="Columns">The columns.</param>
/// <param name="Rows">The values of each row; null for null.</param>
internal sealed record AwkwardTable(IReadOnlyList<AwkwardColumn> Columns, IReadOnlyList<string?[]> Rows)
{
    private static readonly AwkwardColumn[] s_columns =
    [
        new("flag", "BOOLEAN", "true", "false") { PostgresType = "boolean" },
        new("tiny", "TINYINT", "-128", "0", "127") { PostgresType = "smallint" },
        new("int", "INTEGER", "-2147483648", "20260102", "46357", "0") { PostgresType = "integer" },
        new("big", "BIGINT", "9007199254740993", "-9223372036854775808", "9223372036854775807", "1") { PostgresType = "bigint" },
        new("unsigned", "UBIGINT", "18446744073709551615", "18446744073709551614", "0") { PostgresType = "numeric" },
        new("huge", "HUGEINT", "12345678901234567890123", "12345678901234567890124", "-5") { PostgresType = "numeric" },
        new("money", "DECIMAL(18,2)", "1234567890123456.77", "12.50", "-0.01", "1000.00") { PostgresType = "numeric(18,2)" },
        new("weight", "DECIMAL(9,3)", "1.250", "2.500", "999.000") { PostgresType = "numeric(9,3)" },
        new("exact", "DECIMAL(38,18)", "1.123456789012345678", "0", "-12345678901234567890.000000000000000001")
        {
            PostgresType = "numeric(38,18)",
        },
        new("single", "FLOAT", "0.1", "16777216", "-1.5e-30", "3.4e38") { PostgresType = "real" },
        new("double", "DOUBLE", "0.1", "0.30000000000000004", "1e300", "5e-324", "-123456.78901234567") { PostgresType = "float8" },
        new("special", "DOUBLE", "nan", "inf", "-inf", "1.5") { PostgresType = "float8" },
        new("day", "DATE", "2026-01-02", "0001-01-01", "9999-12-31", "1900-02-28") { PostgresType = "date" },
        new("endless day", "DATE", "infinity", "-infinity", "2026-01-02") { PostgresType = "date" },
        new("at", "TIMESTAMP", "2026-01-02 03:04:05.123456", "9999-12-31 23:59:59.999999", "1969-12-31 23:59:59.5", "2026-01-02")
        {
            PostgresType = "timestamp",
        },
        new("endless at", "TIMESTAMP", "infinity", "-infinity", "2026-01-02 03:04:05") { PostgresType = "timestamp" },
        new("zoned", "TIMESTAMP WITH TIME ZONE", "2026-03-29 02:30:00+02", "1969-12-31 23:59:59.000001+00")
        {
            PostgresType = "timestamptz",
        },
        new("nanos", "TIMESTAMP_NS", "2026-01-02 03:04:05.123456789", "1969-12-31 23:59:59.999999999"),
        new("clock", "TIME", "00:00:00", "23:59:59.999999", "10:30:00") { PostgresType = "time" },
        new("span", "INTERVAL", "2 days", "1 month 3 days 00:00:00.000001", "-01:30:00") { PostgresType = "interval" },
        new("uuid", "UUID", "5f0c7b9e-1c1e-4b8e-9a55-0d6f3f1c2a10", "00000000-0000-0000-0000-000000000001") { PostgresType = "uuid" },
        new("bytes", "BLOB", @"\x89PNG\x00\xFF", "", @"a\x5Cb", "abc")
        {
            FromString = @"CASE WHEN starts_with(v, '\x') THEN unhex(v[3:]) ELSE from_base64(v) END",
        },
        new("doc", "JSON", """{"a":[1,2]}""", """{"b":"x"}""") { FromString = "v" },
        new("tags", "VARCHAR[]", "[a, 'b, c', NULL]", "[]", "['1.10', '1.1']") { FromString = "TRY_CAST(v::JSON AS VARCHAR[])" },
        new("ids", "DECIMAL(38,0)[]", "[12345678901234567890123, 1]", "[]"),
        new("embedding", "FLOAT[2]", "[1.5, 0.1]", "[0, -2]") { FromString = "TRY_CAST(v::JSON AS FLOAT[2])" },
        new("picture", "STRUCT(image BLOB, n INTEGER)", @"{'image': '\\x89PNG', 'n': 1}", "{'image': NULL, 'n': 2}")
        {
            FromString = "{'image': from_base64(v::JSON ->> 'image'), 'n': (v::JSON ->> 'n')::INTEGER}",
        },
        new("counts", "MAP(VARCHAR, INTEGER)", "{a=1, b=2}", "{a=3, b=NULL}")
        {
            FromString = "TRY_CAST(v::JSON AS MAP(VARCHAR, INTEGER))",
        },
        Strings("phone", "+4930123", "+15551234567", "004930123"),
        Strings("version", "1.10", "1.1", "2.0"),
        Strings("code", "1E5", "23E4", "007", "NA", "-", "7"),
        Strings("list", "1,2", "3,4", "a|b", "c;d"),
        Strings("host", "192.168.100.101", "192.168.100.102"),
        Strings("time text", "2026-01-02T08:00:00+02:00", "2026-01-02T09:30:00-08:00"),
        Strings("spaces", " a", "b ", " ", "", "c\td"),
        Strings("formula", "=1+1", "'=1+1", "-5 is cold", "'-5 is cold' he said", "@bob's", "'tis"),
        Strings("text", "say \"hi\"", "a\nb", "a\r\nb", @"C:\dir\", "é😀", "_x0041_", "\u0001", "NULL", "\\N", "```", "Total"),
    ];

    /// <summary>Draws a table. A column often has only some of its values, as a reader then knows less about it.</summary>
    public static AwkwardTable Draw(Random random)
    {
        var columns = s_columns.ToArray();
        random.Shuffle(columns);
        var chosen = Array.ConvertAll(columns, column => random.GetItems(column.Values, random.Next(1, 2 * column.Values.Length)));
        var rows = Enumerable.Range(0, random.Next(1, 9))
            .Select(_ => Array.ConvertAll(chosen, values => random.Next(6) == 0 ? null : values[random.Next(values.Length)]));
        return new AwkwardTable(columns, [.. rows]);
    }

    /// <summary>The column definitions, as in CREATE TABLE.</summary>
    public string Definitions => string.Join(", ", Columns.Select(column => $"\"{column.Name}\" {column.Type}").Prepend("id INTEGER"));

    /// <summary>The table with only some columns, and with null in place of some values.</summary>
    public AwkwardTable Restrict(Func<AwkwardColumn, bool> hasColumn, Func<string, bool> hasValue)
    {
        var kept = Columns.Index().Where(column => hasColumn(column.Item)).ToList();
        return new AwkwardTable(
            [.. kept.Select(column => column.Item)],
            [.. Rows.Select(row => kept.Select(column => row[column.Index] is { } value && hasValue(value) ? value : null).ToArray())]);
    }

    /// <summary>A query that gives the rows.</summary>
    /// <param name="typeOf">The type of a column in the query's dialect.</param>
    public string Select(Func<AwkwardColumn, string> typeOf) => string.Join(" UNION ALL ", Rows.Select((row, id) =>
    {
        var values = Columns.Zip(row, (column, value) => $"CAST({Literal(value)} AS {typeOf(column)}) AS \"{column.Name}\"");
        return $"SELECT {id} AS id, {string.Join(", ", values)}";
    }));

    private static string Literal(string? value) => value is null ? "NULL" : $"'{value.Replace("'", "''", StringComparison.Ordinal)}'";

    private static AwkwardColumn Strings(string name, params string[] values) => new(name, "VARCHAR", values) { PostgresType = "text" };
}
