using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What one commit changes about a dataset.</summary>
/// <param name="Operation">What was done, in Delta's words where it has some: <c>WRITE</c>, <c>DELETE</c>, <c>OPTIMIZE</c>.</param>
internal sealed record TableChange(string Operation)
{
    /// <summary>Files that join the table.</summary>
    public IReadOnlyList<DeltaAdd> Added { get; init; } = [];

    /// <summary>Files that leave it.</summary>
    public IReadOnlyList<DeltaAdd> Removed { get; init; } = [];

    /// <summary>The columns of the files that join it, partition columns among them; null where none are new.</summary>
    public IReadOnlyList<ColumnSchema>? Columns { get; init; }

    /// <summary>The partition columns; null for those that the table has.</summary>
    public IReadOnlyList<string>? PartitionBy { get; init; }

    /// <summary>How far applications have written with this commit.</summary>
    public IReadOnlyList<DeltaTransaction> Transactions { get; init; } = [];

    /// <summary>Whether the table has other rows afterwards, and not the same in other files.</summary>
    public bool DataChange { get; init; } = true;

    /// <summary>Whether nothing of what was there before stays, so that the table takes the schema of the new files.</summary>
    public bool IsWhole { get; init; }
}

/// <summary>A change cannot be made, as a table's columns and those of the new files do not go together.</summary>
/// <param name="message">Which, and what to do.</param>
public sealed class IncompatibleColumnsException(string message) : StorageException(message);
