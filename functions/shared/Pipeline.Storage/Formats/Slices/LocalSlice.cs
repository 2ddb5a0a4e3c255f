using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A slice of a Parquet file as a local file that DuckDB reads.</summary>
/// <param name="Path">The local file. Only the slice's columns may be read.</param>
/// <param name="Rows">
/// The rows that are the slice, as few ranges as there can be, ascending; null where they are all rows of the file. To read them:
/// <c>SELECT … FROM read_parquet('PATH', hive_partitioning = false, file_row_number = true) WHERE file_row_number BETWEEN FIRST AND LAST</c>,
/// one such SELECT for each range, joined by <c>UNION ALL</c>: DuckDB then opens only the row groups of that range, which it does
/// not for ranges joined by <c>OR</c>.
/// </param>
/// <param name="IsInPlace">Whether this is the store's own file, which may be replaced, and not a copy.</param>
/// <param name="BytesFetched">How many bytes came over the network; 0 where the file is read in place.</param>
public sealed record LocalSlice(string Path, IReadOnlyList<RowRange>? Rows, bool IsInPlace, long BytesFetched)
{
    /// <summary>How many bytes came from the <see cref="ChunkCache"/>.</summary>
    internal long BytesCached { get; init; }

    /// <summary>The columns that the file has.</summary>
    internal IReadOnlyList<DatasetColumn> Columns { get; init; } = [];

    /// <summary>All row groups of the stored file.</summary>
    internal IReadOnlyList<ParquetRowGroup> RowGroups { get; init; } = [];

    /// <summary>The numbers of rows in the local file that are deleted; null for none.</summary>
    internal IReadOnlyList<long>? Deleted { get; init; }

    /// <summary>The number of rows that a database returned; null for a file, whose rows the plan has counted.</summary>
    internal long? RowsFetched { get; init; }

    /// <summary>What the conversion of a row-oriented file has found; null for Parquet.</summary>
    internal ConvertedFile? Converted { get; init; }

    /// <summary>The findings of a converted file that is loaded into a table; otherwise null.</summary>
    internal FileFindings? Findings { get; init; }

    /// <summary>The slice as a part of a table.</summary>
    /// <param name="partitionColumns">The table's partition columns.</param>
    /// <param name="values">The file's values of these, in their order.</param>
    public ParquetFile ToFile(IReadOnlyList<string> partitionColumns, IReadOnlyList<string?> values) => new(
        Path, partitionColumns.Zip(values).ToDictionary(p => p.First, p => p.Second, StringComparer.OrdinalIgnoreCase), Rows?.Select(r => (r.First, r.Last)).ToList())
    {
        Columns = [.. Columns.Select(c => new ColumnSchema(c.Name, c.Type) { Source = c.Source })],
        Deleted = Deleted,
        HasPartitionFolders = partitionColumns.Count > 0 && HivePartition.Are(Path, partitionColumns.Zip(values)),
    };
}
