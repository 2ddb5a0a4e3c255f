using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>A plain view: a query that takes the place of its name in other queries.</summary>
/// <param name="Query">The SELECT, without parameters.</param>
/// <param name="Tables">The dataset behind each of its tables.</param>
internal sealed record ViewDefinition(string Query, IReadOnlyDictionary<string, string> Tables)
{
    /// <summary>The alias in the query of a view that stands for a partitioned table of PostgreSQL.</summary>
    public const string PartitionedAlias = "pg_partitioned_table";

    private const string SourceSuffix = " (for a view)";

    /// <summary>Who created it; null if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Identity? Creator { get; init; }

    /// <summary>What it is of a stream; null for a plain view. Such a definition is never inlined.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StreamPart? Stream { get; init; }

    /// <summary>Its comment; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Comment { get; init; }

    /// <summary>The comments of its columns; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? ColumnComments { get; init; }

    /// <summary>The <see cref="PostgresType"/> of each column that has one; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? PostgresTypes { get; init; }

    /// <summary>The name under which a job reads a dataset on behalf of a view. No name in the job's own query hides it.</summary>
    public static string SourceName(string dataset) => dataset + SourceSuffix;

    /// <summary>Whether a text contains a <see cref="SourceName"/>, in any case.</summary>
    public static bool MentionsSource(string text) => text.Contains(SourceSuffix, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a table's name is a <see cref="SourceName"/>.</summary>
    public static bool IsSourceName(string table) => table.EndsWith(SourceSuffix, StringComparison.Ordinal);

    /// <summary>Whether its tables are attached partitions.</summary>
    public bool IsPartitioned() => SqlTokens.Mentions(Query, PartitionedAlias);
}
