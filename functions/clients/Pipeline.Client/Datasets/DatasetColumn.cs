using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A column of a dataset.</summary>
/// <param name="Name">The column name.</param>
/// <param name="Type">The SQL type, for example <c>INTEGER</c>.</param>
/// <param name="Nullable">Whether the column can contain nulls.</param>
public sealed record DatasetColumn(string Name, string Type, bool Nullable)
{
    /// <summary>Set if the files store the column under a different name; otherwise null.</summary>
    [JsonIgnore]
    public ColumnSource? Source { get; init; }

    /// <summary>In a file, whether it has Parquet's null type, or lists of that. DuckDB reads that as INTEGER.</summary>
    internal bool IsUntyped { get; init; }

    /// <summary>The type that PostgreSQL's dialect has declared, if it means more than <see cref="Type"/>.</summary>
    internal string? PostgresType { get; init; }

    /// <summary>The SQL of its default; null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Default { get; init; }

    /// <summary>Its comment; null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Comment { get; init; }
}
