using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>A column of a table or of a result.</summary>
/// <param name="Name">The name, as written; SQL names are case-insensitive.</param>
/// <param name="Type">The DuckDB type as DuckDB prints it, for instance <c>BIGINT</c>, <c>DECIMAL(12,2)</c> or <c>STRUCT(a INTEGER)[]</c>.</param>
public sealed record ColumnSchema(string Name, string Type)
{
    /// <summary>Column mapping, if the table's files use a different name; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ColumnSource? Source { get; init; }

    /// <summary>The column's physical name in the table's files.</summary>
    [JsonIgnore]
    public string StoredName => Source?.Column ?? Name;

    /// <summary>Set only where a table is described for PostgreSQL's dialect.</summary>
    internal PostgresType? PostgresType { get; init; }
}
