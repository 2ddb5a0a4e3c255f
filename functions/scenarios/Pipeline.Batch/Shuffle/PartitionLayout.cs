using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>The sizes of a shuffle's partitions.</summary>
/// <param name="Table">Its rows.</param>
/// <param name="BytesOf">Gives the bytes that each writer of a partition has written to it.</param>
internal sealed record ShuffleSizes(ShuffledTable Table, Func<int, List<long>> BytesOf);

/// <summary>Shares partitions out among tasks by the sizes that they came to: small ones are put together, and one that is much larger than an even
/// share is split, where the query allows it.</summary>
internal static class PartitionLayout
{
    // Less is not worth reading the other tables several times.
    private const int Skewed = 2;

    // To fetch and open a segment takes as long as to read so many bytes.
    private const int BytesOfSegment = 16 << 10;
    private const int SegmentsOfTask = 4096;
    private const int MostCollectors = 32;

    /// <summary>What each task reads; at least one does.</summary>
    /// <param name="tables">The tables, with the bytes that each of their tasks has dealt into each partition.</param>
    /// <param name="partitions">How many partitions there are.</param>
    /// <param name="options">Those of the job.</param>
    /// <param name="cores">How many cores the tasks should keep busy.</param>
    /// <param name="minTasks">The min number of tasks, if so many partitions have rows.</param>
    public static IReadOnlyList<IReadOnlyList<PartitionShare>> Deal(
        IReadOnlyList<(ShuffledTable Table, IReadOnlyList<long[]> Bytes)> tables, int partitions, BatchOptions options, int cores = 1,
        int minTasks = 1) =>
        Deal([.. tables.Select(own => new ShuffleSizes(own.Table, p => [.. own.Bytes.Select(task => task[p])]))],
            partitions, options, cores, minTasks);

    /// <summary>The same for shuffles of which not every task writes every partition.</summary>
    public static IReadOnlyList<IReadOnlyList<PartitionShare>> Deal(
        List<ShuffleSizes> tables, int partitions, BatchOptions options, int cores, int minTasks = 1)
    {
        if (options.ShufflePartitions is not null) // Whoever asks for a number means it.
            return [.. Enumerable.Range(0, partitions).Select(p => (IReadOnlyList<PartitionShare>)[new PartitionShare(p)])];
        var total = Enumerable.Range(0, partitions).Sum(p => tables.Sum(table => table.BytesOf(p).Sum()));
        var even = Math.Max(1, total / Math.Min(TaskPacking.Partitions(total, options), partitions));
        if (tables is [{ Table.Ranges: > 0 } ranges]) return InOrder(ranges, partitions, even);
        var shares = Enumerable.Range(0, partitions).SelectMany(p => Split(tables, p, even)).Where(s => s.Bytes > 0).ToList();
        var wanted = TaskPacking.FillWaves((int)((shares.Sum(s => s.Bytes) + even - 1) / even), total, cores);
        wanted = Math.Max(wanted, minTasks);
        var tasks = LoadBalancer.Assign(shares, Math.Clamp(wanted, 1, Math.Max(1, shares.Count)), share => share.Bytes);
        return tasks.ConvertAll(task => task.ConvertAll(own => own.Share));
    }

    /// <summary>How many tasks put small tables together that were dealt out, so that each task of a join reads them whole and its last table stays where it
    /// is; 0 where it costs less to deal that out, too.</summary>
    /// <param name="bytes">How many bytes the small tables have.</param>
    /// <param name="segments">In how many segments.</param>
    /// <param name="tasks">The shares of the last table.</param>
    public static int Collectors(long bytes, long segments, IReadOnlyList<BatchTask> tasks) =>
        (bytes * tasks.Count) + (segments * BytesOfSegment) > tasks.Sum(t => t.Bytes) ? 0 : (int)Math.Clamp(segments / SegmentsOfTask, 1, MostCollectors);

    // Each task gets consecutive ranges, so that the outputs of the tasks follow each other.
    private static List<IReadOnlyList<PartitionShare>> InOrder(ShuffleSizes ranges, int partitions, long even)
    {
        var (tasks, load) = (new List<List<PartitionShare>> { new() }, 0L);
        for (var partition = 0; partition < partitions; partition++)
        {
            var bytes = ranges.BytesOf(partition).Sum();
            if (bytes == 0) continue;
            if (load > 0 && load + bytes > even)
            {
                tasks.Add([]);
                load = 0;
            }

            tasks[^1].Add(new PartitionShare(partition));
            load += bytes;
        }

        return [.. tasks];
    }

    private static IEnumerable<(PartitionShare Share, long Bytes)> Split(List<ShuffleSizes> tables, int partition, long even)
    {
        var bytes = tables.Sum(t => t.BytesOf(partition).Sum());
        var largest = tables.Where(t => t.Table.Sliceable.Count > 0).MaxBy(t => t.BytesOf(partition).Sum());
        var parts = largest?.BytesOf(partition) ?? [];
        if (bytes <= Skewed * even || parts.Sum() <= bytes / 2)
            return [(new PartitionShare(partition), bytes)];
        var name = largest!.Table.Sliceable[0];
        var others = bytes - parts.Sum();
        var slices = new List<(PartitionShare, long)>();
        var (first, size) = (0, 0L);
        for (var task = 0; task < parts.Count; task++)
        {
            if (size > 0 && size + parts[task] > even)
            {
                slices.Add((new PartitionShare(partition, name, first, task - first), size + others));
                (first, size) = (task, 0);
            }

            size += parts[task];
        }

        return [.. slices, (new PartitionShare(partition, name, first, parts.Count - first), size + others)];
    }
}
