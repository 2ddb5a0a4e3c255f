using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// A column that is dropped or renamed. Its files are rewritten, because not every engine reads Delta's column mapping.
/// </summary>
/// <param name="Column">The column.</param>
/// <param name="NewName">Its new name; null if it is dropped.</param>
internal sealed record ColumnRemoval(string Column, string? NewName)
{
    /// <summary>The table's columns afterwards.</summary>
    public IReadOnlyList<DeltaColumn> Apply(IReadOnlyList<DeltaColumn> columns) => NewName is null
        ? [.. columns.Where(column => column.Name != Column)]
        : [.. columns.Select(column => column.Name == Column ? column with { Name = NewName } : column)];

    /// <summary>One of those columns, as it is read from a file of before.</summary>
    public ColumnSchema InOldFile(ColumnSchema column) =>
        column.Name == NewName ? column with { Source = new ColumnSource(Column, SqlText.Name(Column)) } : column;
}
