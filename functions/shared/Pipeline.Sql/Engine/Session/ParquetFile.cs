namespace Pipeline.Sql;

/// <summary>A Parquet file to read as (a part of) a table.</summary>
/// <param name="Path">The local path.</param>
/// <param name="PartitionValues">The Hive partition columns' values as text, null for <c>__HIVE_DEFAULT_PARTITION__</c>; null when there are none.</param>
/// <param name="Rows">The first and last number of each range of rows that is read, ascending; null for all rows. The ranges are
/// best whole row groups: DuckDB then opens no others.</param>
public sealed record ParquetFile(
    string Path, IReadOnlyDictionary<string, string?>? PartitionValues = null, IReadOnlyList<(long First, long Last)>? Rows = null)
{
    /// <summary>The columns that the file has; those of the table that it lacks are null. Null where it has all of them, as all files of the table do.</summary>
    public IReadOnlyList<ColumnSchema>? Columns { get; init; }

    /// <summary>Whether DuckDB finds the partition values, and no others, in the folders of the path. Files of many partitions can be read at once then.</summary>
    public bool HasPartitionFolders { get; init; }

    /// <summary>The numbers of rows in the file that are deleted; null for none.</summary>
    public IReadOnlyList<long>? Deleted { get; init; }

    /// <summary>Whether the query is expected to keep all of <see cref="Rows"/>. It only affects estimates.</summary>
    internal bool IsUnfiltered { get; init; }

    /// <summary>The origin of all its rows, in order; null if no <see cref="MetadataColumns"/> are read.</summary>
    internal IReadOnlyList<RowSpan>? Spans { get; init; }
}
