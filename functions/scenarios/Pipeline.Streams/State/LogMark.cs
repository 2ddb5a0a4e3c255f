namespace Pipeline.Streams;

/// <summary>What a partition remembers of the way from the hub's log to event time, to find the events of a window again.</summary>
/// <param name="First">The sequence number of the first event of a stretch of the log, which lasts until the next mark.</param>
/// <param name="Latest">The latest time of its events, in microseconds since 1970.</param>
internal sealed record LogMark(long First, long Latest)
{
    private const int Most = 64;

    /// <summary>Adds a mark. Where there are many, stretches grow in proportion to their distance from the end of the log.</summary>
    public static IReadOnlyList<LogMark> Add(IReadOnlyList<LogMark> marks, LogMark next)
    {
        List<LogMark> all = [.. marks.Append(next).OrderBy(mark => mark.First)];
        if (all.Count <= Most) return all;
        var merged = Enumerable.Range(0, all.Count - 2)
            .MinBy(i => (double)(all[i + 2].First - all[i].First) / (all[^1].First - all[i + 2].First + 1));
        all[merged] = all[merged] with { Latest = Math.Max(all[merged].Latest, all[merged + 1].Latest) };
        all.RemoveAt(merged + 1);
        return all;
    }

    /// <summary>The first event from which on the log has all events of a time or later; null where that is the next one.</summary>
    public static long? FirstSince(IReadOnlyList<LogMark> marks, long time) => marks.FirstOrDefault(mark => mark.Latest >= time)?.First;
}
