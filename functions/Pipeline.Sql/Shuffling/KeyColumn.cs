using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A column of a table reference in FROM.</summary>
/// <param name="Relation">The reference.</param>
/// <param name="Name">The column's name there.</param>
internal sealed record KeyColumn(JsonObject Relation, string Name)
{
    private static readonly HashSet<string> Integers = ["TINYINT", "SMALLINT", "INTEGER", "BIGINT", "UTINYINT", "USMALLINT", "UINTEGER"];

    /// <summary>Of a <see cref="ComputedKeys">computed key</see>, the expression over the table's columns, whose first is <see cref="Name"/>; null for a column.</summary>
    public string? Sql { get; init; }

    /// <summary>The type of a computed key.</summary>
    public string? Type { get; init; }

    /// <summary>An expression that names it.</summary>
    public JsonObject Reference() => (Relation.Text("alias") is { Length: > 0 } alias ? alias : Relation.Text("table_name")) is { Length: > 0 } relation ? TreeBuilder.Column(relation, Name) : TreeBuilder.Column(Name);

    /// <summary>The hash of a value of a type.</summary>
    public static string Hash(string value, string type) => $"hash(CAST({value} AS {HashedAs(type)}))";

    /// <summary>The type as which values of a type are hashed. Equal values of types with the same one have the same hash.</summary>
    public static string HashedAs(string type) => Integers.Contains(DuckDbType.Parse(type).Name) ? "BIGINT" : type;
}
