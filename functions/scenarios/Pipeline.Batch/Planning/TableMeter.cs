using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Gives the planner the sizes and statistics of what a query reads, from the footers of a sample of row groups.</summary>
internal sealed class TableMeter(IReadOnlyList<OpenTable> tables, BatchOptions options)
{
    private const int SampledGroups = 12;

    // What a byte of Parquet takes in memory, about, and in the hash table of a join beside all else that a task holds.
    private const int Unpacked = 2;
    private const int Hashed = 16;

    /// <summary>Whether the threads of one task can share all the work. A user's function runs on one.</summary>
    public bool MayUseThreads { get; init; } = true;

    /// <summary>Null unless the query may run as a <see cref="OneTaskAttempt"/>.</summary>
    public OneTaskCost? OneTask { get; init; }

    /// <summary>Up to how many bytes of Parquet one task processes what would otherwise be shuffled.</summary>
    public static long OneTaskBytes(BatchOptions options) =>
        options.TaskSize ?? Math.Min(options.PlannedMemory / Unpacked, options.MaxInputOnDisk);

    public async Task<TableSizes> MeasureAsync(IReadOnlyList<TableRead> reads, CancellationToken cancellationToken)
    {
        var sizes = new Dictionary<string, TableSize>(StringComparer.OrdinalIgnoreCase);
        var splits = new Dictionary<string, IReadOnlyList<BatchTask>>(StringComparer.OrdinalIgnoreCase);
        foreach (var read in reads)
        {
            var table = tables.First(open => SqlNames.Same(open.Schema.Name, read.Table));
            var (needed, tasks) = await table.PackAsync(read, options, TaskPacking.SmallestShare, cancellationToken);
            (sizes[read.Table], splits[read.Table]) = (Measure(table, needed.Columns, tasks), tasks);
        }

        var total = sizes.Values.Sum(size => size.Bytes);
        // On one machine, the threads of one task share its work for less than tasks would, as long as they have the memory.
        var fitsMachine = MayUseThreads && options is { TaskSize: null, ShufflePartitions: null } && tables.Any(table => table.IsLocal)
            && total <= options.MemoryPerTask * options.ParallelTasks;
        if (fitsMachine || OneTask?.BeatsEveryPlan(total) == true)
            return new TableSizes(sizes.ToDictionary(size => size.Key, size => size.Value with { Tasks = 1 }), FitOneTask: true);

        var taskBytes = options.TaskSize ?? TaskPacking.LargestShare;
        return new TableSizes(sizes, FitOneTask: options.ShufflePartitions is null && total <= OneTaskBytes(options))
        {
            AlwaysShuffled = options.ShufflePartitions is not null,
            TaskBytes = taskBytes,
            OneTaskBytes = OneTaskBytes(options),
            BroadcastBytes = Math.Min(2 * taskBytes, options.PlannedMemory / Hashed),
            KeyOverlaps = new ColocationMeter(tables, splits).Measure,
        };
    }

    private static TableSize Measure(OpenTable table, IReadOnlyList<string> columns, IReadOnlyList<BatchTask> tasks)
    {
        var files = tasks.SelectMany(task => task.Files).ToList();
        var all = files.Where(file => file.Slices == 0).SelectMany(file => file.RowGroups.Select(group => (File: file, Group: group)))
            .ToList();
        var sample = all.Count <= SampledGroups ? all
            : [.. Enumerable.Range(0, SampledGroups).Select(i => all[(int)((long)i * (all.Count - 1) / (SampledGroups - 1))])];
        var chunks = sample.SelectMany(g => table.Chunks(g.File, g.Group))
            .ToLookup(c => c.Column, c => c.Chunk, StringComparer.OrdinalIgnoreCase);
        var bounds = table.Schema.Columns.IntersectBy(columns, column => column.Name)
            .Select(column =>
                (column.Name, column.Type, Groups: chunks[column.Name].Select(c => BoundsOf(column.Type, c.Statistics)).ToList()))
            .Where(column => column.Groups.Count > 0 && !column.Groups.Contains(null))
            .Select(column => (column.Name, column.Type, Groups: column.Groups.ConvertAll(group => group!.Value))).ToList();
        var partitions = table.Schema.PartitionColumns.Select((name, i) =>
            (Name: name, Values: files.Select(file => file.Partition[i]).Distinct().Count())).ToList();
        var rows = table.SizeOf([]);
        var bytes = columns.ToDictionary(name => name, name => chunks[name].Sum(c => c.CompressedBytes), StringComparer.OrdinalIgnoreCase);
        return new TableSize(tasks.Sum(task => task.Bytes), tasks.Count, bytes, sample.Sum(g => rows(g.File, g.Group).Rows))
        {
            TotalRows = tasks.Sum(task => task.Rows),
            // Without a dictionary, a column has too many distinct values for one, or its writer makes none.
            Plain = bytes.Where(column => 2 * chunks[column.Key].Where(c => !c.HasDictionary).Sum(c => c.CompressedBytes) > column.Value)
                .Select(column => column.Key).ToHashSet(StringComparer.OrdinalIgnoreCase),
            Ranges = bounds.Where(column => !column.Type.StartsWith("TIMESTAMP", StringComparison.Ordinal))
                .Select(column => (column.Name, column.Groups.Max(g => g.Max) - column.Groups.Min(g => g.Min) + 1))
                .Concat(partitions.Select(column => (column.Name, (double)column.Values))).ToDictionary(),
            Bounds = bounds.ToDictionary(c => c.Name, c => new ValueRange(c.Groups.Min(g => g.Min), c.Groups.Max(g => g.Max))),
            Clustered = bounds.Where(column => IsClustered(column.Groups)).Select(column => column.Name)
                .Concat(partitions.Where(column => column.Values > 1).Select(column => column.Name)).ToHashSet(),
        };
    }

    private static bool IsClustered(List<ValueRange> groups) =>
        groups.Average(group => group.Max - group.Min) < 0.6 * (groups.Max(group => group.Max) - groups.Min(group => group.Min));

    private static ValueRange? BoundsOf(string type, ChunkStatistics statistics) =>
        (ValueRange.NumberOf(type, statistics.Min), ValueRange.NumberOf(type, statistics.Max)) is ({ } min, { } max) ? new(min, max) : null;
}
