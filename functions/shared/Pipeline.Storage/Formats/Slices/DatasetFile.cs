using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A Parquet file of a dataset.</summary>
/// <param name="Object">The file, at one version (see <see cref="FileVersion"/>). Its path begins with the dataset's name.</param>
/// <param name="Partition">The values of the dataset's partition columns, in their order, as text; null for null.</param>
/// <param name="Footer">What its footer says.</param>
public sealed record DatasetFile(ObjectInfo Object, IReadOnlyList<string?> Partition, ParquetFooter Footer)
{
    /// <summary>The rows that are deleted; null for none.</summary>
    public DeletionVector? Deletes { get; init; }

    /// <summary>How many rows count.</summary>
    public long Rows => Footer.Rows - (Deletes?.Cardinality ?? 0);

    /// <summary>What a task reads of it.</summary>
    /// <param name="columns">The columns.</param>
    /// <param name="rowGroups">How many of its row groups, from the first; null for all.</param>
    public ParquetSlice Slice(IEnumerable<ColumnSchema> columns, int? rowGroups = null) => new(
        Object.Container, Object.Path, Object.ETag, [.. columns.Select(c => c.StoredName)],
            [.. Enumerable.Range(0, rowGroups ?? Footer.RowGroups.Count)])
    {
        Deletes = Deletes,
    };
}

internal static class DatasetColumns
{
    public static TableSchema ToTable(this IReadOnlyList<DatasetColumn> columns, string name, IReadOnlyList<string> partitionColumns) =>
        new(name, [.. columns.Select(c => new ColumnSchema(c.Name, c.Type) { Source = c.Source })]) { PartitionColumns = partitionColumns };
}
