using Apache.Arrow;

namespace Pipeline.Sql;

/// <summary>
/// The columns of a result in an Arrow file. Each field's metadata has its name and type in SQL, as Arrow does not tell a UUID or JSON from
/// a string, and names that repeat get a number.
/// </summary>
internal static class ArrowColumns
{
    private const string NameKey = "pipeline:name";
    private const string TypeKey = "pipeline:type";

    /// <summary>The type that a column is written as. What DuckDB would export in its internal form, or in part, is a string.</summary>
    public static string TypeOf(string type) =>
        ParquetCarrier.Exact(type) is null ? "VARCHAR"
        : IsLossy(DuckDbType.Parse(type)) ? ParquetCarrier.StoredColumns([new ColumnSchema("", type)])[0].Type
        : type;

    /// <summary>The query that gives another one's rows with those types.</summary>
    public static string Select(string sql, IReadOnlyList<ColumnSchema> columns)
    {
        var values = ParquetCarrier.WithStoredNames(columns)
            .Select((column, i) => $"CAST({InRange($"c{i}", column.Type)} AS {TypeOf(column.Type)}) AS {SqlText.Name(column.Name)}");
        return $"SELECT {string.Join(", ", values)} FROM (\n{sql}\n) AS r({string.Join(", ", columns.Select((_, i) => $"c{i}"))})";
    }

    /// <summary>Adds the metadata.</summary>
    public static Schema Describe(Schema schema, IReadOnlyList<ColumnSchema> columns) => new(
        schema.FieldsList.Zip(columns, (field, column) => new Field(field.Name, field.DataType, field.IsNullable,
            [.. field.Metadata ?? new Dictionary<string, string>(), new(NameKey, column.Name), new(TypeKey, TypeOf(column.Type))])),
        schema.Metadata);

    /// <summary>The column of a field; null without the metadata.</summary>
    public static ColumnSchema? Find(Field field) => field.Metadata?.GetValueOrDefault(TypeKey) is { } type
        ? new ColumnSchema(field.Metadata.GetValueOrDefault(NameKey, field.Name), type) : null;

    // Arrow counts the time of an interval in nanoseconds, and DuckDB lets that number wrap.
    private static string InRange(string value, string type)
    {
        if (type is not ("INTERVAL" or "INTERVAL[]")) return value;
        var hours = type == "INTERVAL" ? $"abs(hour({value}))" : $"list_max(list_transform({value}, lambda item: abs(hour(item))))";
        const string Message = "An interval of 2562047 hours or more is out of range here. Cast it to VARCHAR.";
        return $"CASE WHEN {hours} >= 2562047 THEN error('{Message}') ELSE {value} END";
    }

    // Batches with dictionaries cannot be joined.
    private static bool IsLossy(DuckDbType type) =>
        type.Name is "BIT" or "BIGNUM" or "UHUGEINT" or "TIME WITH TIME ZONE" or "ENUM" || type.Children.Any(child => IsLossy(child.Type));
}
