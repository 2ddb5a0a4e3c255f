using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>A table of a task whose rows are part of its <see cref="StateFiles"/>.</summary>
internal interface ICheckpointedTable
{
    long Rows { get; }

    /// <summary>At most how many rows are in no file yet.</summary>
    long Undelivered { get; }

    IEnumerable<ColumnSchema> FileColumns { get; }

    string DeltaSql { get; }

    string SnapshotSql { get; }

    /// <summary>Notes that all rows are in files.</summary>
    void Deliver();

    void Restore(IReadOnlyList<string> files);
}
