namespace Pipeline.Batch;

/// <summary>A cut in the order of a result: between rows of different places or, so that the rows of one place need not stay together, between those of
/// different tasks or pieces.</summary>
/// <param name="Place">The place, in hexadecimal digits; a long one is cut off.</param>
/// <param name="Task">The task that made the rows.</param>
/// <param name="Piece">Their piece among those of the task.</param>
public sealed record SortCut(string Place, int Task, int Piece)
{
    /// <summary>How many digits of a place are kept.</summary>
    internal const int MostDigits = 512;

    /// <summary>Whether it comes before another.</summary>
    internal bool IsBefore(SortCut other) => string.CompareOrdinal(Place, other.Place) is var places && (places < 0 || (places == 0 && IsMadeBefore(other)));

    /// <summary>Whether it comes before another if both have the same place.</summary>
    internal bool IsMadeBefore(SortCut other) => (Task, Piece).CompareTo((other.Task, other.Piece)) < 0;
}

/// <summary>A range of a result's order, which one task sorts.</summary>
/// <param name="From">Where it begins; null for the first.</param>
/// <param name="To">Where the next one begins; null for the last.</param>
public sealed record SortRange(SortCut? From, SortCut? To)
{
    /// <summary>Whether rows of a piece may be in the range.</summary>
    /// <param name="first">Where the piece begins.</param>
    /// <param name="next">The place at which the task's next piece begins; null for its last.</param>
    internal bool Overlaps(SortCut first, string? next) =>
        (To is null || first.IsBefore(To))
        && (From is null || next is null || string.CompareOrdinal(next, From.Place) > 0
            || (next == From.Place && (next.Length == SortCut.MostDigits || !first.IsMadeBefore(From))));

    /// <summary>Cuts the whole order into ranges of about the same size.</summary>
    /// <param name="pieces">The pieces of each task.</param>
    /// <param name="most">How many ranges there are at most.</param>
    /// <param name="options">Those of the job.</param>
    internal static IReadOnlyList<SortRange> Cut(IReadOnlyList<IReadOnlyList<ShuffleSegment>> pieces, int most, BatchOptions options)
    {
        var all = new SortRange(null, null);
        var ranges = Math.Min(most, TaskPacking.Partitions(pieces.Sum(p => p.Sum(s => s.Length)), options));
        List<SortCut?> cuts = [null, .. Enumerable.Range(1, ranges - 1).Select(i => all.At(pieces, i, ranges)).OfType<SortCut>().Distinct()];
        return [.. cuts.Zip(cuts.Skip(1).Append(null), (from, to) => new SortRange(from, to))];
    }

    /// <summary>A part of the range.</summary>
    internal SortRange Of(IReadOnlyList<IReadOnlyList<ShuffleSegment>> pieces, TaskPart part) => new(At(pieces, part.Number, part.Of), At(pieces, part.Number + 1, part.Of));

    // The end of the first parts of the range. Each piece is a sample: it tells the place of its first row.
    private SortCut? At(IReadOnlyList<IReadOnlyList<ShuffleSegment>> pieces, int number, int of)
    {
        if (number == 0 || number == of)
            return number == 0 ? From : To;
        var within = pieces.SelectMany((p, task) => p.Select(s => (Cut: new SortCut(s.First, task, s.Number), s.Length)))
            .Where(p => (From is null || From.IsBefore(p.Cut)) && (To is null || p.Cut.IsBefore(To)))
            .OrderBy(p => p.Cut.Place, StringComparer.Ordinal).ThenBy(p => p.Cut.Task).ThenBy(p => p.Cut.Piece).ToList();
        var (total, before) = (within.Sum(p => p.Length), 0L);
        foreach (var (cut, length) in within)
        {
            if (before > 0 && before >= total * number / of)
                return cut;
            before += length;
        }

        return To;
    }
}
