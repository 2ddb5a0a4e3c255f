namespace Pipeline.Streams;

/// <summary>What a partition remembers of the way from the hub's log to event time, to find the events of a window again.</summary>
/// <param name="First">The sequence number of the first event of a stretch of the log, which lasts until the next mark.</param>
/// <param name="Latest">The latest time of its events, in microseconds since 1970.</param>
internal sealed record LogMark(long First, long Latest)
{
    private const int Most = 64;

    /// <summary>Adds a mark. Where there are many, the older ones become longer stretches.</summary>
    public static IReadOnlyList<LogMark> Add(IReadOnlyList<LogMark> marks, LogMark next)
    {
        if (marks.Count < Most)
            return [.. marks, next];
        var older = marks.Take(Most / 2).Chunk(2).Select(pair => new LogMark(pair[0].First, pair.Max(mark => mark.Latest)));
        return [.. older, .. marks.Skip(Most / 2), next];
    }

    /// <summary>The first event from which on the log has all events of a time or later; null where that is the next one.</summary>
    public static long? FirstSince(IReadOnlyList<LogMark> marks, long time) => marks.FirstOrDefault(mark => mark.Latest >= time)?.First;
}
