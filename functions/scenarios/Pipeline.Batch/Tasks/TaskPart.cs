using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>A part of what a task reads, for tasks whose whole share does not fit into their memory.</summary>
/// <param name="Number">Its number, from 0.</param>
/// <param name="Of">How many parts there are.</param>
public readonly record struct TaskPart(int Number, int Of)
{
    /// <summary>All that the task reads.</summary>
    public static TaskPart Whole { get; } = new(0, 1);

    /// <summary>The two halves, in row order.</summary>
    public IReadOnlyList<TaskPart> Halves => [new(2 * Number, 2 * Of), new((2 * Number) + 1, 2 * Of)];

    /// <summary>The part's rows of some files, one behind the other.</summary>
    /// <param name="files">The files, with the number of rows that are read of each.</param>
    internal IReadOnlyList<ParquetFile> Cut(IReadOnlyList<(ParquetFile File, long Rows)> files)
    {
        if (Of == 1)
            return [.. files.Select(f => f.File)];
        var total = files.Sum(f => f.Rows);
        var (first, end, at) = (total * Number / Of, total * (Number + 1) / Of, 0L);
        var cut = new List<ParquetFile>();
        foreach (var (file, rows) in files)
        {
            var kept = new List<(long, long)>();
            foreach (var range in file.Rows ?? [(0, rows - 1)])
            {
                var count = range.Last - range.First + 1;
                var (from, to) = (Math.Max(first - at, 0), Math.Min(end - at, count));
                if (from < to)
                    kept.Add((range.First + from, range.First + to - 1));
                at += count;
            }

            if (kept.Count > 0)
                cut.Add(file with { Rows = kept });
        }

        return cut;
    }
}
