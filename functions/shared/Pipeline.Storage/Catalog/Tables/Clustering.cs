using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// The columns that compactions sort a table by. They are a table property: Delta's own feature needs a protocol that few engines write.
/// </summary>
internal static class Clustering
{
    public const string Setting = "pipeline.clusterBy";

    private const int MaxColumns = 8;
    private const string SortTag = "pipeline.sort";

    /// <summary>The columns of a table; none if it is not clustered.</summary>
    public static IReadOnlyList<string> Of(DeltaSnapshot table) =>
        Valid(Read(table.Metadata.Configuration), table.Columns, table.Metadata.PartitionColumns);

    /// <summary>Checks the columns of a CLUSTER BY.</summary>
    /// <exception cref="StorageException">The table cannot be clustered by them.</exception>
    public static void Check(
        string dataset, IReadOnlyList<string> names, IReadOnlyList<DeltaColumn> columns, IReadOnlyList<string> partitions)
    {
        if (Obstacle(names, columns, partitions) is { } obstacle)
            throw new StorageException($"Cannot cluster dataset '{dataset}': {obstacle}");
    }

    /// <summary>Writes the setting of a commit. It is dropped once the table lacks its columns.</summary>
    /// <param name="settings">The table's settings.</param>
    /// <param name="names">The new columns; null if they stay.</param>
    /// <param name="columns">The table's columns afterwards.</param>
    /// <param name="partitions">Its partition columns afterwards.</param>
    public static void Record(
        Dictionary<string, string?> settings, IReadOnlyList<string>? names, IReadOnlyList<DeltaColumn> columns,
        IReadOnlyList<string> partitions)
    {
        if (Valid(names ?? Read(settings), columns, partitions) is [_, ..] valid) settings[Setting] = JsonSerializer.Serialize(valid);
        else settings.Remove(Setting);
    }

    /// <summary>Identifies the sort that wrote a file, if that was by these columns; otherwise null.</summary>
    public static string? SortOf(DeltaAdd file, IReadOnlyList<string> names) =>
        file.Tags?.GetValueOrDefault(SortTag) is { } tag
            && tag.StartsWith(Hash(string.Join('\0', names)), StringComparison.Ordinal) ? tag : null;

    /// <summary>The mark of a sort, given its columns and the path of its first file.</summary>
    public static string TagOf(IReadOnlyList<string> names, string path) => $"{Hash(string.Join('\0', names))}/{Hash(path)}";

    /// <summary>Marks a file as written by a sort.</summary>
    public static DeltaAdd Mark(DeltaAdd file, string tag) => file.Tagged(SortTag, tag);

    /// <summary>Gives a file the mark of the one that it replaces, whose range of keys it has.</summary>
    public static DeltaAdd Like(DeltaAdd file, DeltaAdd source) =>
        source.Tags?.GetValueOrDefault(SortTag) is { } tag ? Mark(file, tag) : file;

    private static string Hash(string text) => HexDigest.Of(text, 12);

    // As the table spells them.
    private static List<string> Valid(IReadOnlyList<string> names, IReadOnlyList<DeltaColumn> columns, IReadOnlyList<string> partitions) =>
        Obstacle(names, columns, partitions) is not null ? []
            : [.. names.Select(name => columns.First(column => SqlNames.Same(column.Name, name)).Name)];

    private static List<string> Read(IReadOnlyDictionary<string, string?> settings) =>
        [.. ForeignJson.TryParse<List<string?>>(settings.GetValueOrDefault(Setting), null)?.OfType<string>() ?? []];

    private static string? Obstacle(IReadOnlyList<string> names, IReadOnlyList<DeltaColumn> columns, IReadOnlyList<string> partitions)
    {
        if (names.Count > MaxColumns) return $"name at most {MaxColumns} columns. Only the first few help to prune files.";
        foreach (var name in names)
        {
            if (columns.FirstOrDefault(column => SqlNames.Same(column.Name, name)) is not { } found)
                return $"it has no column '{name}'.{NearestName.Hint(name, columns.Select(column => column.Name))}";
            if (names.Count(other => SqlNames.Same(other, name)) > 1) return $"'{name}' is named twice.";
            if (partitions.Contains(name, StringComparer.OrdinalIgnoreCase))
                return $"it is partitioned by '{name}' already. Name other columns.";
            if (DuckDbType.Parse(found.SqlType) is { Children.Count: > 0 } or { Name: "BLOB" })
                return $"'{name}' is {found.SqlType}, which has no statistics to prune files by. Name other columns.";
        }

        var hiding = columns.FirstOrDefault(column => MetadataColumns.Reserved.Contains(column.Name, StringComparer.OrdinalIgnoreCase));
        return names.Count > 0 && hiding is not null ? $"its column '{hiding.Name}' hides where its rows are stored. Rename it." : null;
    }
}
