namespace Pipeline.Jobs;

/// <summary>Longest-processing-time-first scheduling: the largest item that is left goes to the task with the least load.</summary>
internal static class LoadBalancer
{
    /// <summary>The fewest tasks that fill all slots in each wave and average less than a size, but at most one for each item.</summary>
    public static int CountTasks(int items, long totalSize, long taskSize, int slots)
    {
        var waves = (totalSize / (slots * taskSize)) + 1;
        return (int)Math.Min(items, waves * slots);
    }

    /// <summary>The items of each task. The same items in the same order always give the same result.</summary>
    public static List<List<T>> Assign<T>(IEnumerable<T> items, int tasks, Func<T, long> sizeOf)
    {
        var assigned = Enumerable.Range(0, tasks).Select(_ => new List<T>()).ToList();
        var loads = new PriorityQueue<int, (long Size, int Task)>(Enumerable.Range(0, tasks).Select(task => (task, (0L, task))));
        foreach (var item in items.OrderByDescending(sizeOf))
        {
            loads.TryDequeue(out var task, out var load);
            assigned[task].Add(item);
            loads.Enqueue(task, (load.Size + sizeOf(item), task));
        }

        return assigned;
    }
}
