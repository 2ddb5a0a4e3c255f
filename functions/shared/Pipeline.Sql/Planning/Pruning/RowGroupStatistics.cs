namespace Pipeline.Sql;

/// <summary>What a Parquet footer says about one row group.</summary>
/// <param name="RowCount">How many rows it holds.</param>
/// <param name="Columns">By column name, without regard to case; columns may be missing.</param>
internal sealed record RowGroupStatistics(long RowCount, IReadOnlyDictionary<string, ColumnStatistics> Columns)
{
    /// <summary>How many of those rows a deletion vector may have removed.</summary>
    internal long Deleted { get; init; }
}
