namespace Pipeline.Batch;

/// <summary>Shares the files of a table out among tasks, in row order, so that the results of the tasks, one after the other, keep it.</summary>
internal static class TaskPacking
{
    /// <summary>The smallest share that is worth a task of its own where the spec does not say, in bytes: to start one costs about as much as to scan that.</summary>
    public const long SmallestShare = 4 * 1024 * 1024;

    /// <summary>The largest table that one task reads on one machine, in bytes: there, the threads of a task share its work for less than tasks would.</summary>
    public const long LargestOnOneMachine = 1024 * 1024 * 1024;

    /// <summary>The largest share where the spec does not say, in bytes.</summary>
    public const long LargestShare = 128 * 1024 * 1024;

    /// <summary>The smallest share of a task that deals its rows out: it leaves a piece for every partition, and small ones cost more than their rows.</summary>
    public const long SmallestDealt = 4 * SmallestShare;

    // Where tasks wait for each other anyway, the start of one should be little beside its work.
    private const long SmallestOfMany = 4 * SmallestShare;

    private const long SmallestPartition = 8 * SmallestShare;

    // What is worth a task on a core that would otherwise be idle.
    private const long SmallestForIdleCore = 512 * 1024;

    /// <summary>The most partitions that one task writes.</summary>
    public const int MostPartitions = 1_000;

    /// <summary>How many partitions rows are dealt into: fewer than a scan has tasks, as every task has a piece of each.</summary>
    /// <param name="bytes">How many bytes the rows take.</param>
    /// <param name="options">Those of the job.</param>
    public static int Partitions(long bytes, BatchOptions options)
    {
        var size = options.TaskSize ?? Math.Clamp(bytes / options.ParallelTasks, SmallestPartition, LargestShare);
        return options.ShufflePartitions ?? (int)Math.Clamp((bytes / size) + 1, 1, MostPartitions * MostPartitions);
    }

    /// <summary>Packs row groups into tasks; a row group is never cut.</summary>
    /// <param name="files">The files, with the row groups that are read.</param>
    /// <param name="rowGroup">The rows and bytes of a file's row group.</param>
    /// <param name="taskSize">The most bytes of a task; null makes even shares, some four for every parallel task, within bounds.</param>
    /// <param name="parallelTasks">How many tasks run at the same time.</param>
    /// <param name="smallest">The lower of these bounds.</param>
    public static IReadOnlyList<BatchTask> Pack(
        IReadOnlyList<BatchFile> files, Func<BatchFile, int, (long Rows, long Bytes)> rowGroup, long? taskSize, int parallelTasks, long smallest = SmallestShare)
    {
        var total = Math.Max(1, files.Sum(f => f.Bytes));
        if (taskSize is null) return PackEvenly(files, rowGroup, EvenShares(total, parallelTasks, Math.Min(smallest, LargestShare)));
        var full = Cut(files, rowGroup, taskSize, shares: 0);
        if (full.Count < 2 || full.Count > parallelTasks) return full;

        // Tasks that all run at once take as long as the largest. A small gain is not worth cutting through more files.
        var even = PackEvenly(files, rowGroup, full.Count);
        return even.Max(task => task.Bytes) < 0.9 * Math.Min(taskSize.Value, full.Max(task => task.Bytes)) ? even : full;
    }

    /// <summary>Packs row groups into at most so many tasks of about the same size.</summary>
    public static IReadOnlyList<BatchTask> PackEvenly(
        IReadOnlyList<BatchFile> files, Func<BatchFile, int, (long Rows, long Bytes)> rowGroup, long tasks) =>
        Cut(files, rowGroup, taskSize: null, tasks);

    /// <summary>Cuts the first task into one row group, the next three, twelve and so on, for a scan that may stop early.</summary>
    public static IReadOnlyList<BatchTask> StartSmall(
        IReadOnlyList<BatchTask> tasks, Func<BatchFile, int, (long Rows, long Bytes)> rowGroup)
    {
        if (tasks.Count == 0) return tasks;
        var groups = tasks[0].Files
            .SelectMany(file => file.RowGroups.Select(group => (File: file, Group: group, Size: rowGroup(file, group))))
            .Select(one => one.File with { RowGroups = [one.Group], Rows = one.Size.Rows, Bytes = one.Size.Bytes }).ToList();
        var first = new List<BatchTask>();
        for (var (start, end) = (0, 1); start < groups.Count; (start, end) = (end, 4 * end))
            first.AddRange(PackEvenly(groups[start..Math.Min(end, groups.Count)], (file, _) => (file.Rows, file.Bytes), tasks: 1));
        return [.. first, .. tasks.Skip(1)];
    }

    /// <summary>Rounds a number of tasks up to a multiple of the cores, as far as their bytes are worth it.</summary>
    public static int FillWaves(int tasks, long bytes, int cores) =>
        (int)Math.Clamp(bytes / SmallestForIdleCore, tasks, Divide(tasks, cores) * cores);

    /// <summary>One of some even, consecutive shares of a number of items.</summary>
    public static (int First, int Count) ShareOf(long items, int index, int shares)
    {
        var first = (int)(items * index / shares);
        return (first, (int)(items * (index + 1) / shares) - first);
    }

    private static List<BatchTask> Cut(
        IReadOnlyList<BatchFile> files, Func<BatchFile, int, (long Rows, long Bytes)> rowGroup, long? taskSize, long shares)
    {
        var total = Math.Max(1, files.Sum(f => f.Bytes));
        var tasks = new List<BatchTask>();
        var share = new List<BatchFile>();
        var (shareBytes, before, number) = (0L, 0L, 0L);
        var (groups, groupRows, groupBytes) = (new List<int>(), 0L, 0L);
        foreach (var file in files)
        {
            foreach (var group in file.RowGroups)
            {
                var (rows, bytes) = rowGroup(file, group);
                // A row group belongs to the even share that has its middle.
                var next = taskSize is { } limit ? number + (shareBytes + bytes > limit ? 1 : 0) : Math.Min(shares - 1, (before + ((bytes - 1) / 2)) * shares / total);
                if (next > number)
                {
                    Add(file);
                    Close();
                }

                (number, before, shareBytes) = (next, before + bytes, shareBytes + bytes);
                groups.Add(group);
                (groupRows, groupBytes) = (groupRows + rows, groupBytes + bytes);
            }

            Add(file);
        }
        Close();
        return tasks;

        // Adds those row groups of a file that have come since the last call.
        void Add(BatchFile file)
        {
            if (groups.Count == 0) return;
            if (share is not [.., var last] || last.Path != file.Path) share.Add(last = file with { RowGroups = [], Rows = 0, Bytes = 0 });
            List<int> all = [.. last.RowGroups, .. groups];
            share[^1] = last with { RowGroups = all, Rows = last.Rows + groupRows, Bytes = last.Bytes + groupBytes };
            (groups, groupRows, groupBytes) = ([], 0, 0);
        }

        void Close()
        {
            if (share.Count == 0)
                return;
            tasks.Add(new BatchTask([.. share], share.Sum(f => f.Rows), shareBytes));
            share.Clear();
            shareBytes = 0;
        }
    }

    /// <summary>A scan of no rows still has a task: an aggregate over them may emit one.</summary>
    public static IReadOnlyList<BatchTask> AtLeastOne(IReadOnlyList<BatchTask> tasks) =>
        tasks.Count > 0 ? tasks : [new BatchTask([], 0, 0)];

    // So that the last tasks do not run alone, there are as many as run at the same time, or a multiple of that.
    private static long EvenShares(long bytes, int parallelTasks, long smallest)
    {
        var tasks = Divide(bytes, Math.Clamp(bytes / (4L * parallelTasks), Math.Max(smallest, SmallestOfMany), LargestShare));
        return tasks < parallelTasks ? Math.Min(parallelTasks, Divide(bytes, smallest)) : Divide(tasks, parallelTasks) * parallelTasks;
    }

    private static long Divide(long all, long by) => (all + by - 1) / by;
}
