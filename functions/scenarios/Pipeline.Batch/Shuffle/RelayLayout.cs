namespace Pipeline.Batch;

/// <summary>A task of the second level of a shuffle. It reads one partition from some consecutive writers.</summary>
/// <param name="Stage">The stage of the writers.</param>
/// <param name="Partition">The partition of the first level.</param>
/// <param name="First">The first writer.</param>
/// <param name="Count">How many writers.</param>
internal sealed record RelayTask(int Stage, int Partition, int First, int Count);

/// <summary>
/// The second level of the shuffles that a stage reads. With n writers and n partitions, one level moves n² slivers. In two levels,
/// each writer fills about √n partitions, and relay tasks divide each of those √n times more, so that no task handles more than √n.
/// </summary>
/// <remarks>A row's partition is its hash modulo their number, so partition p here is a part of p % n of the first level.</remarks>
/// <param name="Partitions">The number of partitions of the second level, a multiple of that of the first.</param>
/// <param name="Tasks">By stage, then by partition, then in the order of the writers.</param>
internal sealed record RelayLayout(int Partitions, IReadOnlyList<RelayTask> Tasks)
{
    /// <summary>The most partitions that a shuffle is planned with in one level.</summary>
    public const int MaxDirectPartitions = 256;

    // What a task fetches from, or writes to, at most.
    private const int MaxSegments = 1_000;

    private ILookup<(int Stage, int Partition), int> Numbers =>
        field ??= Tasks.Index().ToLookup(task => (task.Item.Stage, task.Item.Partition), task => task.Index);

    /// <summary>The partitions of the first level for a shuffle that needs so many in the end.</summary>
    public static int FirstLevelOf(int partitions) => (int)Math.Ceiling(Math.Sqrt(partitions));

    /// <summary>The second level of a stage whose writers have ended; null if its tasks can read their partitions directly.</summary>
    /// <param name="stage">The stage.</param>
    /// <param name="inputs">The stages that it reads, with the bytes that each of their tasks has written to each partition.</param>
    /// <param name="options">Those of the job.</param>
    public static RelayLayout? Of(ReduceStage stage, IReadOnlyList<(int Stage, IReadOnlyList<long[]> Bytes)> inputs, BatchOptions options)
    {
        if (options.ShufflePartitions is not null) return null;
        var total = inputs.Sum(input => input.Bytes.Sum(task => task.Sum()));
        var taskBytes = options.TaskSize ?? TaskPacking.LargestShare;
        var fanOut = (int)Math.Clamp(Math.Ceiling((double)total / stage.Partitions / taskBytes), 1, MaxSegments);
        var wasUnderestimated = total / stage.Partitions > 2 * Math.Max(taskBytes, TaskPacking.LargestShare);
        var hasManyWriters = inputs.Sum(input => input.Bytes.Count(task => task.Any(bytes => bytes > 0))) > MaxSegments;
        // The ranges of an order were fixed when the job was planned, and each needs a partition of its own.
        if (stage.Block.Shuffled is [{ Ranges: > 0 and var ranges }]) fanOut = (ranges + stage.Partitions - 1) / stage.Partitions;
        if (!(stage.HasTwoLevels && fanOut > 1) && !wasUnderestimated && !hasManyWriters && !HasHotKey()) return null;
        var tasks = inputs.SelectMany(input =>
            Enumerable.Range(0, stage.Partitions).SelectMany(partition => Cut(input.Stage, partition, input.Bytes, taskBytes)));
        return new RelayLayout(stage.Partitions * fanOut, [.. tasks]);

        // Writers that skip their partial aggregation leave all rows of a frequent key. The second level merges them.
        bool HasHotKey() => stage.Block.Shuffled.Zip(inputs).Any(input => input.First.MayBeUnaggregated
            && Enumerable.Range(0, stage.Partitions).Max(partition => input.Second.Bytes.Sum(task => task[partition]))
                > 2 * Math.Max(taskBytes, total / stage.Partitions));
    }

    /// <summary>The numbers of the tasks that read a partition of a stage's first level, in the order of its rows.</summary>
    public IEnumerable<int> TasksOf(int stage, int partition) => Numbers[(stage, partition)];

    private static IEnumerable<RelayTask> Cut(int stage, int partition, IReadOnlyList<long[]> writers, long taskBytes)
    {
        var (first, bytes) = (0, 0L);
        for (var writer = 0; writer < writers.Count; writer++)
        {
            if (bytes > 0 && (bytes + writers[writer][partition] > taskBytes || writer - first >= MaxSegments))
            {
                yield return new RelayTask(stage, partition, first, writer - first);
                bytes = 0;
            }

            if (bytes == 0) first = writer;
            bytes += writers[writer][partition];
        }

        if (bytes > 0) yield return new RelayTask(stage, partition, first, Math.Min(writers.Count - first, MaxSegments));
    }
}
