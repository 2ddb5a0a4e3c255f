using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A column as CREATE TABLE defines it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its DuckDB type.</param>
/// <param name="IsNotNull">Whether it rejects nulls.</param>
/// <param name="Default">The expression for rows that are written without it; null for none.</param>
/// <param name="Comment">Its comment; null for none.</param>
internal sealed record ColumnDefinition(string Name, string Type, bool IsNotNull = false, string? Default = null, string? Comment = null)
{
    private const string CommentKey = "comment";
    private const string DefaultKey = "pipeline.default";

    /// <summary>Its <see cref="Sql.PostgresType"/>; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PostgresType { get; init; }

    public static ColumnDefinition Of(DeltaColumn column) =>
        new(column.Name, column.SqlType, !column.Nullable, DefaultOf(column), CommentOf(column)) { PostgresType = PostgresTypeOf(column) };

    public static string? PostgresTypeOf(DeltaColumn column) => column.Metadata[ColumnRules.PostgresTypeKey]?.ToString();

    public static string? DefaultOf(DeltaColumn column) => column.Metadata[DefaultKey]?.ToString();

    public static string? CommentOf(DeltaColumn column) => column.Metadata[CommentKey]?.ToString();

    /// <summary>A column of the log with this one's rule, default and comment.</summary>
    public DeltaColumn ApplyTo(DeltaColumn column)
    {
        var metadata = column.Metadata.DeepClone().AsObject();
        Set(metadata, DefaultKey, Default);
        Set(metadata, CommentKey, Comment);
        Set(metadata, ColumnRules.PostgresTypeKey, PostgresType);
        return column with { Nullable = !IsNotNull, Metadata = metadata };
    }

    private static void Set(JsonObject metadata, string key, string? value)
    {
        if (value is null) metadata.Remove(key);
        else metadata[key] = value;
    }
}

/// <summary>A table as CREATE TABLE and COMMENT ON define it.</summary>
/// <param name="Columns">Its columns.</param>
/// <param name="Constraints">Its keys and checks.</param>
/// <param name="Comment">Its comment; null for none.</param>
internal sealed record TableDefinition(IReadOnlyList<ColumnDefinition> Columns, TableConstraints Constraints, string? Comment = null)
{
    /// <summary>The load options and <see cref="TableProperties"/> that a statement sets, or with null removes; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string?>? ChangedOptions { get; init; }

    /// <inheritdoc cref="TableConstraints.Of" path="/exception"/>
    public static TableDefinition Of(DeltaSnapshot table) =>
        new([.. table.Columns.Select(ColumnDefinition.Of)], TableConstraints.Of(table), table.Metadata.Description);

    /// <summary>That of columns without rules or comments.</summary>
    public static TableDefinition Of(IEnumerable<ColumnSchema> columns) =>
        new([.. columns.Select(column => new ColumnDefinition(column.Name, column.Type))], TableConstraints.None);

    /// <summary>That of a view with these columns.</summary>
    public static TableDefinition Of(ViewDefinition view, IEnumerable<ColumnSchema> columns) => new(
        [.. columns.Select(c => new ColumnDefinition(c.Name, c.Type, Comment: view.ColumnComments?.GetValueOrDefault(c.Name)))],
        TableConstraints.None, view.Comment);

    /// <summary>Whether it has a constraint, a NOT NULL or a default.</summary>
    public bool HasRules() => Constraints.All.Any() || Columns.Any(column => column.IsNotNull || column.Default is not null);

    /// <summary>Columns of the log as it defines them. One that it lacks has no rule and no comment.</summary>
    public IReadOnlyList<DeltaColumn> ApplyTo(IReadOnlyList<DeltaColumn> columns)
    {
        var defined = Columns.ToLookup(column => column.Name, StringComparer.OrdinalIgnoreCase);
        return [.. columns.Select(column => (defined[column.Name].FirstOrDefault() ?? new(column.Name, column.SqlType)).ApplyTo(column))];
    }
}
