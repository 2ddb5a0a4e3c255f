using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What the footer of a Parquet file says of its content.</summary>
/// <param name="Columns">The file's columns, with the types that DuckDB gives them.</param>
/// <param name="Rows">How many rows it has.</param>
/// <param name="RowGroups">Its row groups, in the order of their rows.</param>
/// <param name="Length">How many bytes at the file's end are the footer, with its length and the closing magic.</param>
public sealed record ParquetFooter(
    IReadOnlyList<DatasetColumn> Columns, long Rows, IReadOnlyList<ParquetRowGroup> RowGroups, int Length)
{
    /// <summary>The footer as it is in the file, to make others of.</summary>
    internal ReadOnlyMemory<byte> Bytes { get; init; }

    /// <summary>Whether <see cref="Bytes"/> hides wrong statistics of the file, which then must not be read in place.</summary>
    internal bool IsPatched { get; init; }

    /// <summary>The program that wrote the file; null if it does not say.</summary>
    internal string? CreatedBy { get; init; }

    /// <summary>The keys and values that Pipeline has added.</summary>
    internal IReadOnlyList<(string Key, string? Value)> Metadata { get; init; } = [];

    /// <summary>The type of a column before it was converted for Parquet, such as INTERVAL for a string column; else its own.</summary>
    internal string OriginalType(DatasetColumn column)
    {
        var key = ParquetCarrier.TypeKey(column.Name);
        if (Metadata.FirstOrDefault(entry => entry.Key == key).Value is not { } type) return column.Type;
        try
        {
            var isValid = DuckDbType.Parse(type).IsWellFormed && DeltaTypes.ComesBack(type)
                && !type.Contains("ENUM(", StringComparison.Ordinal);
            var stored = ParquetCarrier.StoredColumns([new ColumnSchema(column.Name, type)])[0].Type;
            return isValid && DeltaTypes.AreEqual(DuckDbType.Parse(stored), DuckDbType.Parse(column.Type)) ? type : column.Type;
        }
        catch (SqlException)
        {
            return column.Type;
        }
    }
}
