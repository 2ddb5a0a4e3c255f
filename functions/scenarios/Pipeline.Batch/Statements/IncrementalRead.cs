using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What one run reads of an incremental table.</summary>
/// <param name="Position">The versions that it has the rows of.</param>
/// <param name="Claims">Say whose position that is. They are stored like it, with a hash in place of a version.</param>
/// <param name="Source">The whole table.</param>
/// <param name="Rows">Its new rows.</param>
internal sealed record IncrementalRead(
    ReadPosition Position, IReadOnlyList<ReadPosition> Claims, DatasetSnapshot Source, DatasetSnapshot Rows)
{
    /// <summary>Whether an earlier run has read the table, and no row has been added since.</summary>
    public bool IsEmpty => Position.From >= 0 && Rows.Files.All(file => file.Rows == 0);

    /// <summary>Whether every row of the table is new, as in a first run or after the table was replaced.</summary>
    public bool IsWholeTable => OldFiles.Count == 0;

    private List<SnapshotFile> OldFiles => field ??=
        [.. Source.Files.Where(file => file.Rows != 0).ExceptBy(Rows.Files.Select(file => file.Object.Path), file => file.Object.Path)];

    /// <summary>The partitions of an output that the new rows are all the rows of: those in which the table has only new files.</summary>
    /// <returns>Their <see cref="KeyOf">keys</see>; null for all.</returns>
    public IEnumerable<string>? CompletePartitions(IReadOnlyList<string> partitionBy)
    {
        if (IsWholeTable) return null;
        var columns = Source.PartitionColumns.ToList();
        var positions = partitionBy.Select(name => columns.FindIndex(own => SqlNames.Same(own, name))).ToList();
        return positions.Contains(-1) ? [] : Rows.Files.Select(Key).Except(OldFiles.Select(Key));

        string Key(SnapshotFile file) => KeyOf(positions.Select(position => file.Partition[position]));
    }

    /// <summary>Identifies a partition by its values.</summary>
    public static string KeyOf(IEnumerable<string?> values) => Fingerprint.Of(values.Select(SqlText.LiteralOrNull));
}
