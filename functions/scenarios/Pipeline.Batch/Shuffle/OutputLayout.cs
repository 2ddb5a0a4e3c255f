using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Rows that one task puts into a partitioned dataset at a time.</summary>
/// <param name="Segments">The rows, in their order.</param>
internal sealed record OutputPiece(IReadOnlyList<ShuffleSegment> Segments)
{
    /// <summary>Whether it is a file of the dataset already; otherwise it has rows of several partitions.</summary>
    public bool IsWhole => !Segments[0].Partition.ContainsKey(SplitNames.PartitionNumber);

    /// <summary>How many bytes its segments have.</summary>
    public long Bytes => Segments.Sum(s => s.Length);
}

/// <summary>Shares the rows of a partitioned dataset out among the tasks that write it.</summary>
internal static class OutputLayout
{
    /// <summary>The pieces of each task. Every task works out the same.</summary>
    /// <param name="segments">All segments, in the order of the rows.</param>
    /// <param name="tasks">How many tasks write.</param>
    public static IReadOnlyList<IReadOnlyList<OutputPiece>> Deal(IEnumerable<ShuffleSegment> segments, int tasks)
    {
        var pieces = segments.GroupBy(s => s.Partition.GetValueOrDefault(SplitNames.PartitionNumber)).SelectMany(Pack);
        return LoadBalancer.Assign(pieces, tasks, piece => piece.Bytes);
    }

    // A large partition is written in several pieces, which fit the disk and keep several tasks busy.
    private static IEnumerable<OutputPiece> Pack(IGrouping<string?, ShuffleSegment> partition)
    {
        if (partition.Key is null)
            return partition.Select(s => new OutputPiece([s]));
        var (pieces, bytes) = (new List<List<ShuffleSegment>>(), long.MaxValue);
        foreach (var segment in partition)
        {
            if (bytes + (double)segment.Length > TaskFolder.FetchBytes)
            {
                pieces.Add([]);
                bytes = 0;
            }

            pieces[^1].Add(segment);
            bytes += segment.Length;
        }

        return pieces.Select(p => new OutputPiece(p));
    }
}
