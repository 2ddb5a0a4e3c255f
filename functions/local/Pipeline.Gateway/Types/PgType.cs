using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>A type of PostgreSQL, with its numbers from <c>pg_type</c>.</summary>
/// <param name="Oid">Its OID.</param>
/// <param name="Name">Its name in the catalog.</param>
/// <param name="SqlName">Its name in SQL.</param>
/// <param name="Length">Its bytes; -1 if they vary.</param>
/// <param name="Category">Its <c>typcategory</c>.</param>
/// <param name="ArrayOid">The OID of its arrays; 0 if it is one.</param>
/// <param name="DuckDb">The type of its parameters in a query.</param>
internal sealed record PgType(int Oid, string Name, string SqlName, short Length, char Category, int ArrayOid, string DuckDb)
{
    public static readonly PgType Bool = new(16, "bool", "boolean", 1, 'B', 1000, "BOOLEAN");
    public static readonly PgType Bytea = new(17, "bytea", "bytea", -1, 'U', 1001, "BLOB");
    public static readonly PgType Int8 = new(20, "int8", "bigint", 8, 'N', 1016, "BIGINT");
    public static readonly PgType Int2 = new(21, "int2", "smallint", 2, 'N', 1005, "SMALLINT");
    public static readonly PgType Int4 = new(23, "int4", "integer", 4, 'N', 1007, "INTEGER");
    public static readonly PgType Text = new(25, "text", "text", -1, 'S', 1009, "VARCHAR");
    public static readonly PgType Json = new(114, "json", "json", -1, 'U', 199, "JSON");
    public static readonly PgType Float4 = new(700, "float4", "real", 4, 'N', 1021, "REAL");
    public static readonly PgType Float8 = new(701, "float8", "double precision", 8, 'N', 1022, "DOUBLE");
    public static readonly PgType Date = new(1082, "date", "date", 4, 'D', 1182, "DATE");
    public static readonly PgType Time = new(1083, "time", "time without time zone", 8, 'D', 1183, "TIME");
    public static readonly PgType Timestamp = new(1114, "timestamp", "timestamp without time zone", 8, 'D', 1115, "TIMESTAMP");
    public static readonly PgType TimestampTz = new(1184, "timestamptz", "timestamp with time zone", 8, 'D', 1185, "TIMESTAMPTZ");
    public static readonly PgType Interval = new(1186, "interval", "interval", 16, 'T', 1187, "INTERVAL");
    public static readonly PgType Numeric = new(1700, "numeric", "numeric", -1, 'N', 1231, "DECIMAL(38,10)");
    public static readonly PgType Uuid = new(2950, "uuid", "uuid", 16, 'U', 2951, "UUID");

    // Only parameters and the catalog have these.
    public static readonly PgType Char = new(18, "char", "\"char\"", 1, 'Z', 1002, "VARCHAR");
    public static readonly PgType ObjectId = new(26, "oid", "oid", 4, 'N', 1028, "BIGINT");
    public static readonly PgType Int2Vector = new(22, "int2vector", "int2vector", -1, 'A', 0, "SMALLINT[]") { Element = Int2 };

    private static readonly PgType[] s_scalars =
    [
        Bool, Bytea, Int8, Int2, Int4, Text, Json, Float4, Float8, Date, Time, Timestamp, TimestampTz, Interval, Numeric, Uuid,
        Char, ObjectId,
        // Only parameters have these.
        new(19, "name", "name", 64, 'S', 1003, "VARCHAR"), new(1042, "bpchar", "character", -1, 'S', 1014, "VARCHAR"),
        new(1043, "varchar", "character varying", -1, 'S', 1015, "VARCHAR"), new(3802, "jsonb", "jsonb", -1, 'U', 3807, "JSON"),
    ];

    /// <summary>All types, by OID.</summary>
    public static IReadOnlyDictionary<int, PgType> All { get; } =
        s_scalars.Concat(s_scalars.Select(ArrayOf)).Append(Int2Vector).ToDictionary(t => t.Oid);

    /// <summary>The type of an array's elements; null for other types.</summary>
    public PgType? Element { get; private init; }

    /// <summary>The type that carries a type of DuckDB. Nested values that are no simple lists are JSON.</summary>
    public static PgType Of(DuckDbType type) => type.Name switch
    {
        "BOOLEAN" => Bool,
        "TINYINT" or "UTINYINT" or "SMALLINT" => Int2,
        "USMALLINT" or "INTEGER" => Int4,
        "UINTEGER" or "BIGINT" => Int8,
        "UBIGINT" or "HUGEINT" or "DECIMAL" => Numeric,
        "FLOAT" => Float4,
        "DOUBLE" => Float8,
        "BLOB" => Bytea,
        "UUID" => Uuid,
        "DATE" => Date,
        "TIME" or "TIME_NS" => Time,
        "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP_NS" => Timestamp,
        "TIMESTAMP WITH TIME ZONE" => TimestampTz,
        "INTERVAL" => Interval,
        "LIST" or "ARRAY" when type.Children is [{ Type.Children: [] } element] => All[Of(element.Type).ArrayOid],
        "JSON" or "LIST" or "ARRAY" or "STRUCT" or "MAP" => Json,
        _ => Text,
    };

    private static PgType ArrayOf(PgType type) =>
        new(type.ArrayOid, $"_{type.Name}", $"{type.SqlName}[]", -1, 'A', 0, $"{type.DuckDb}[]") { Element = type };
}

/// <summary>A column as a client sees it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its type.</param>
/// <param name="Modifier">The precision and scale of a decimal, as in <c>atttypmod</c>; otherwise -1.</param>
internal sealed record PgColumn(string Name, PgType Type, int Modifier)
{
    public static PgColumn Of(string name, string duckDbType)
    {
        var type = DuckDbType.Parse(duckDbType);
        var modifier = type.Name == "DECIMAL" && duckDbType.Split('(', ',', ')') is [_, var precision, var scale, _]
            ? (int.Parse(precision, CultureInfo.InvariantCulture) << 16) + int.Parse(scale, CultureInfo.InvariantCulture) + 4 : -1;
        return new PgColumn(name, PgType.Of(type), modifier);
    }
}
