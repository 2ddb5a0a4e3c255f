using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// The types that a Delta table and the programs that read it have in common. What DuckDB has beyond them is stored in the nearest one that
/// loses no digits.
/// </summary>
internal static class DeltaTypes
{
    /// <summary>The DuckDB type as which values of a type are stored; the type itself where the table has it.</summary>
    public static string Stored(string type) => Stored(DuckDbType.Parse(type));

    /// <summary>The columns of a query's result as a table's files have them: with unique names.</summary>
    public static IReadOnlyList<ColumnSchema> StoredColumns(IReadOnlyList<ColumnSchema> columns) =>
        [.. ParquetCarrier.WithStoredNames(columns).Zip(columns, (named, column) => new ColumnSchema(named.Name, Stored(column.Type)))];

    /// <summary>Whether a value casts back to the type from <see cref="Stored(string)"/> without loss, so that it may be read as it was written.</summary>
    public static bool ComesBack(string type) => ParquetCarrier.Exact(type) is not null && DuckDbType.Parse(type).Name is not ("ENUM" or "\"NULL\"" or "NULL");

    /// <summary>Whether two types are the same, however their field names are quoted.</summary>
    public static bool AreEqual(DuckDbType a, DuckDbType b) => a.Name == b.Name && (a.Children.Count == 0
        ? a.Text == b.Text
        : a.Children.Count == b.Children.Count
            && a.Children.Zip(b.Children)
                .All(pair => pair.First.Field == pair.Second.Field && AreEqual(pair.First.Type, pair.Second.Type)));

    /// <summary>A stored type as the log has it.</summary>
    public static JsonNode Write(DuckDbType type) => type.Name switch
    {
        "BOOLEAN" => "boolean",
        "TINYINT" => "byte",
        "SMALLINT" => "short",
        "INTEGER" => "integer",
        "BIGINT" => "long",
        "FLOAT" => "float",
        "DOUBLE" => "double",
        "DECIMAL" => type.Text.ToLowerInvariant(),
        "BLOB" => "binary",
        "DATE" => "date",
        "TIMESTAMP WITH TIME ZONE" => "timestamp",
        "LIST" or "ARRAY" => new JsonObject { ["type"] = "array", ["elementType"] = Write(type.Children[0].Type), ["containsNull"] = true },
        "MAP" => new JsonObject { ["type"] = "map", ["keyType"] = Write(type.Children[0].Type), ["valueType"] = Write(type.Children[1].Type), ["valueContainsNull"] = true },
        "STRUCT" => new JsonObject
        {
            ["type"] = "struct",
            ["fields"] = new JsonArray([.. type.Children.Select(c => new DeltaColumn(c.Field!, Write(c.Type), true, []).ToJson())]),
        },
        _ => "string",
    };

    private static string Stored(DuckDbType type)
    {
        switch (type.Name)
        {
            case "BOOLEAN" or "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "FLOAT" or "DOUBLE" or "DECIMAL" or "BLOB" or "DATE" or "TIMESTAMP WITH TIME ZONE":
                return type.Text;
            case "UTINYINT":
                return "SMALLINT";
            case "USMALLINT":
                return "INTEGER";
            case "UINTEGER":
                return "BIGINT";
            case "UBIGINT":
                return "DECIMAL(20,0)";
            case "HUGEINT":
                return "DECIMAL(38,0)";
            case "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS":
                return "TIMESTAMP WITH TIME ZONE";
            case "LIST" or "ARRAY":
                return $"{Stored(type.Children[0].Type)}[]";
            case "MAP" when type.Children.Count == 2:
                return $"MAP({Stored(type.Children[0].Type)}, {Stored(type.Children[1].Type)})";
            case "STRUCT" when type.Children.Count > 0 && type.Children.All(c => !string.IsNullOrEmpty(c.Field)):
                return $"STRUCT({string.Join(", ", type.Children.Select(c => $"{SqlText.Name(c.Field!)} {Stored(c.Type)}"))})";
            default:
                return "VARCHAR";
        }
    }
}
