using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The part of a change set that one task applies.</summary>
/// <param name="Files">The numbers of the data files that it rewrites, ascending; none if it writes inserted rows.</param>
/// <param name="Changes">The row groups of the change set that it reads.</param>
internal sealed record RewriteTask(IReadOnlyList<int> Files, IReadOnlyList<ParquetSlice> Changes);

/// <summary>The tasks that apply a change set.</summary>
/// <param name="Tasks">The tasks.</param>
/// <param name="IsSmall">Whether the final task runs them itself, which is faster than to schedule them.</param>
internal sealed record RewritePlan(IReadOnlyList<RewriteTask> Tasks, bool IsSmall)
{
    /// <summary>Packs the touched files into tasks. The change set is sorted, so each task reads few of its row groups.</summary>
    /// <param name="touched">The data files, by ascending number.</param>
    /// <param name="changes">The files of the change set.</param>
    /// <param name="options">The job's options.</param>
    /// <param name="isLocal">Whether all tasks would run on this machine.</param>
    public static RewritePlan Of(
        IReadOnlyList<(int Number, long Bytes)> touched, IReadOnlyList<DatasetFile> changes, BatchOptions options, bool isLocal)
    {
        var groups = changes.SelectMany(file => file.Footer.RowGroups.Select((group, index) =>
            (File: file, Index: index, Ids: group.Chunks[0].Statistics, group.Rows, Bytes: group.Chunks.Sum(c => c.CompressedBytes))))
                .ToList();
        var inserts = groups.FindAll(group => group.Rows > 0 && group.Ids.NullCount != 0);
        var total = touched.Sum(file => file.Bytes) + inserts.Sum(group => group.Bytes);
        var parallel = isLocal ? Math.Min(options.ParallelTasks, Environment.ProcessorCount) : options.ParallelTasks;
        var smallest = isLocal ? TaskPacking.SmallestShare / 4 : TaskPacking.SmallestShare;
        var size = options.TaskSize ?? Math.Clamp((total / parallel) + 1, smallest, TaskPacking.LargestShare);
        var rewrites = Pack(touched, file => file.Bytes, size).Select(files => new RewriteTask(
            [.. files.Select(file => file.Number)], Slices(
            groups.Where(group => group.Ids.NullCount != group.Rows
                && !(FileOf(group.Ids.Max) < files[0].Number) && !(FileOf(group.Ids.Min) > files[^1].Number))
                    .Select(g => (g.File, g.Index)))));
        var appends = Pack(inserts, group => group.Bytes, options.TaskSize ?? TaskPacking.LargestShare)
            .Select(some => new RewriteTask([], Slices(some.Select(group => (group.File, group.Index)))));
        return new RewritePlan([.. rewrites, .. appends], total <= MaxSmallBytes(options, isLocal));
    }

    /// <summary>Up to how many bytes of files the final task rewrites itself.</summary>
    public static long MaxSmallBytes(BatchOptions options, bool isLocal) =>
        options.TaskSize ?? (isLocal ? TaskPacking.LargestOnOneMachine : TaskPacking.SmallestShare);

    private static long? FileOf(string? rowId) =>
        long.TryParse(rowId, System.Globalization.CultureInfo.InvariantCulture, out var id) ? id >> MetadataColumns.RowBits : null;

    private static List<ParquetSlice> Slices(IEnumerable<(DatasetFile File, int Index)> groups) =>
    [
        .. groups.GroupBy(group => group.File, group => group.Index).Select(file => new ParquetSlice(
            file.Key.Object.Container, file.Key.Object.Path, file.Key.Object.ETag, [.. file.Key.Footer.Columns.Select(c => c.Name)],
                [.. file])),
    ];

    // An item belongs to the task that has its middle.
    private static IEnumerable<List<T>> Pack<T>(IEnumerable<T> items, Func<T, long> bytes, long size)
    {
        var before = 0L;
        return items.Select(item => (Item: item, Task: ((before += bytes(item)) - (bytes(item) / 2)) / size))
            .GroupBy(item => item.Task, item => item.Item).Select(task => task.ToList());
    }
}
