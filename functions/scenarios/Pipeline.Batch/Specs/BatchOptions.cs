namespace Pipeline.Batch;

/// <summary>How a batch job runs.</summary>
/// <param name="TaskSize">How many bytes of Parquet a scan task reads at most, unless one row group alone is larger; null lets the
/// planner choose from how much there is.</param>
/// <param name="ParallelTasks">How many tasks run at the same time, 1 to 1,000; default 64.</param>
/// <param name="MemoryPerTask">How many bytes a task may use before it spills and, if that does not help, is done in parts; default 1 GB.</param>
/// <param name="TaskTimeout">How long a task may take; default 30 minutes.</param>
public sealed record BatchOptions(long? TaskSize, int ParallelTasks, long MemoryPerTask, TimeSpan TaskTimeout)
{
    private const long Megabyte = 1024 * 1024;

    // The input, the output, and what is spilled between them.
    private const int CopiesOnDisk = 4;

    /// <summary>Into how many partitions all tables that are joined, and all groups, are dealt; null lets the planner choose what to deal out, and into how many.</summary>
    public int? ShufflePartitions { get; init; }

    /// <summary>The disk to which a task fetches its input, in bytes; null if it reads in place, or that is not known.</summary>
    internal long? DiskBytes { get; init; }

    /// <summary>The max memory that the planning instance can give a task, in bytes; null for local files.</summary>
    internal long? InstanceBytes { get; init; }

    /// <summary>The memory that a plan counts on for a task. It takes other instances to be like its own.</summary>
    internal long PlannedMemory => Math.Min(MemoryPerTask, InstanceBytes ?? long.MaxValue);

    /// <summary>The largest input that a task's disk has room for.</summary>
    internal long MaxInputOnDisk => DiskBytes / CopiesOnDisk ?? long.MaxValue;

    /// <summary>What holds where the spec is silent.</summary>
    public static BatchOptions Default { get; } = new(null, 64, 1024 * Megabyte, TimeSpan.FromMinutes(30));

    /// <summary>The most that a job may give a task.</summary>
    internal static TimeSpan LongestTask { get; } = TimeSpan.FromHours(24);

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<long?> TaskSize = Table.Size("taskSize", 1024, 16 * 1024 * Megabyte,
            "Maximum bytes of Parquet per task. Default: a quarter of the input size divided by parallelTasks, from 4 MB to 128 MB.");
        public static readonly SpecField<int> ParallelTasks = Table.Integer("parallelTasks", 1, 1_000, Default.ParallelTasks, "Maximum number of concurrent tasks.");
        public static readonly SpecField<long> MemoryPerTask = Table.Size("memoryPerTask", 16 * Megabyte, 1024 * 1024 * Megabyte, Default.MemoryPerTask,
            "Memory limit per task. Above it, a task spills to disk; if that is not enough, it processes its input in parts.");
        public static readonly SpecField<int> TaskTimeout = Table.Integer("taskTimeoutSeconds", 1, (int)LongestTask.TotalSeconds, (int)Default.TaskTimeout.TotalSeconds,
            "Task timeout in seconds.");
        public static readonly SpecField<int?> ShufflePartitions = Table.Integer("shufflePartitions", 2, TaskPacking.MostPartitions,
            "Number of shuffle partitions for joins and aggregations; setting it forces a shuffle. Default: based on the data size.");
    }

    internal static BatchOptions Read(SpecReader reader)
    {
        var options = new BatchOptions(
            reader.Read(Fields.TaskSize), reader.Read(Fields.ParallelTasks), reader.Read(Fields.MemoryPerTask), TimeSpan.FromSeconds(reader.Read(Fields.TaskTimeout)))
        {
            ShufflePartitions = reader.Read(Fields.ShufflePartitions),
        };
        reader.End();
        return options;
    }
}
