using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Reads the ranges of a join key from the statistics of a table's files.</summary>
/// <remarks>Rounding to doubles keeps the order, so ranges that overlap still do. Nulls are left out: they match nothing.</remarks>
internal sealed class KeyColumn(IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string> partitionColumns, string name)
{
    private readonly ColumnSchema _column = columns.First(column => column.Name == name);
    private readonly int _partition = partitionColumns.ToList().FindIndex(own => SqlNames.Same(own, name));

    /// <summary>The range of rows whose statistics say nothing.</summary>
    public static ValueRange Unknown { get; } = new(double.MinValue, double.MaxValue);

    /// <summary>Whether its statistics are exact. A log has timestamps in milliseconds only, and strings are truncated.</summary>
    public bool HasRanges => JoinKey.HashedAs(_column.Type) is "BIGINT" or "DATE";

    /// <summary>The range of a row group; null if it has only nulls.</summary>
    public ValueRange? RangeOf(BatchFile file, ParquetFooter footer, int group)
    {
        if (_partition >= 0) return RangeOfPartition(file);
        var (stored, chunk) = footer.Columns.Zip(footer.RowGroups[group].Chunks)
            .FirstOrDefault(own => SqlNames.Same(own.First.Name, _column.StoredName));
        if (stored is null || JoinKey.HashedAs(stored.Type) != JoinKey.HashedAs(_column.Type)) return Unknown;
        return chunk.Statistics.NullCount == footer.RowGroups[group].Rows ? null : Parse(chunk.Statistics.Min, chunk.Statistics.Max);
    }

    /// <summary>The range of a file, from its statistics in the table's log; null if it has only nulls.</summary>
    public ValueRange? RangeOf(BatchFile file, string? logged)
    {
        if (_partition >= 0) return RangeOfPartition(file);
        if (DeltaStatistics.Read(logged, [_column]) is not { } statistics) return Unknown;
        var own = statistics.Columns[_column.Name];
        return own.NullCount == statistics.RowCount ? null : Parse(own.Min, own.Max);
    }

    private ValueRange? RangeOfPartition(BatchFile file) => file.Partition[_partition] is { } value ? Parse(value, value) : null;

    private ValueRange Parse(string? min, string? max) =>
        (ValueRange.NumberOf(_column.Type, min), ValueRange.NumberOf(_column.Type, max)) is ({ } first, { } last)
            ? new ValueRange(first, last) : Unknown;
}
