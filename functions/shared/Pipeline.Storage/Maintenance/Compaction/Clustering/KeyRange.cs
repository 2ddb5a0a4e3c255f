using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A range of sort keys, given as hexadecimal digits.</summary>
/// <param name="From">The first key; empty for the first range.</param>
/// <param name="To">The first key of the next range; null for the last.</param>
internal sealed record KeyRange(string From, string? To)
{
    /// <summary>One of several ranges with about as many rows each. It is empty if there are too few samples.</summary>
    /// <param name="runs">The footers of sorted files whose last column has a sample of their keys.</param>
    /// <param name="number">The range's number, from 0.</param>
    /// <param name="count">The number of ranges.</param>
    public static KeyRange Of(IReadOnlyList<ParquetFooter> runs, int number, int count)
    {
        var groups = runs.SelectMany(run => run.RowGroups).Select(group => (Key: Samples(group).Min, group.Rows))
            .Where(group => group.Key is not null).OrderBy(group => group.Key, StringComparer.Ordinal).ToList();
        var (total, sum) = (groups.Sum(group => group.Rows), 0L);
        var starts = groups.ConvertAll(group => (group.Key, Before: (sum += group.Rows) - group.Rows));
        return new KeyRange(Cut(number), number == count - 1 ? null : Cut(number + 1));

        string Cut(int range) => starts.FindLast(start => start.Before > 0 && start.Before <= total * range / count).Key ?? "";
    }

    /// <summary>The row groups of such a file that may have keys in the range.</summary>
    public List<int> RowGroupsIn(ParquetFooter run)
    {
        var samples = run.RowGroups.Select(Samples).ToList();
        var first = Math.Max(0, samples.FindLastIndex(group => group.Min is { } min && string.CompareOrdinal(min, From) < 0));
        var last = To is null ? -1 : samples.FindIndex(group => group.Max is { } max && string.CompareOrdinal(max, To) >= 0);
        return From == To ? [] : [.. Enumerable.Range(first, (last < 0 ? samples.Count : last + 1) - first)];
    }

    /// <summary>The condition for the rows in the range, given the SQL of their keys.</summary>
    public string Condition(string key) => (From, To) switch
    {
        ("", null) => "true",
        (_, null) => $"{key} >= {Bytes(From)}",
        _ => $"{key} >= {Bytes(From)} AND {key} < {Bytes(To)}",
    };

    private static string Bytes(string digits) => $"from_hex({SqlText.Literal(digits)})";

    private static ChunkStatistics Samples(ParquetRowGroup group) => group.Chunks[^1].Statistics;
}
