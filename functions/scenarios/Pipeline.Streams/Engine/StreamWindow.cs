using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// The windows of a query. All times are microseconds since 1970-01-01 UTC, all lengths microseconds.
/// <list type="bullet">
/// <item>Tumbling and hopping windows are [start, end), aligned so that one starts at <paramref name="Offset"/>.</item>
/// <item>Cumulating windows lie in tumbling ones of the size: they start with it, and one ends after each step and with it.</item>
/// <item>A sliding window is (start, end]: for each key one ends at the time of each event, and one where an event leaves, <c>size</c> after it,
/// unless no event is left then.</item>
/// <item>Totals are one window, [0, 0), which is complete from the first event on.</item>
/// <item>A session is [first event, last event + gap]: an event exactly <c>gap</c> after the last one extends it.</item>
/// </list>
/// </summary>
/// <param name="Kind">How the windows lie.</param>
/// <param name="Size">The length of a window, of several the longest; of a session, the gap that ends it.</param>
/// <param name="Slide">The distance between the starts of hopping windows; the size of tumbling ones; the step of cumulating ones; otherwise 0.</param>
/// <param name="Offset">How far the windows' starts are moved; 0 to the distance between them.</param>
internal sealed record StreamWindow(StreamWindowKind Kind, long Size, long Slide, long Offset)
{
    /// <summary>What cuts tumbling and cumulating windows whose lengths differ; null where all are as long.</summary>
    internal WindowCalendar? Calendar { get; init; }

    /// <summary>The windows that are beside each other, where there are several.</summary>
    internal IReadOnlyList<StreamWindow> Parts { get; init; } = [];

    /// <summary>Whether an event exactly one gap after the last one begins another session.</summary>
    internal bool SplitsAtGap { get; init; }

    /// <summary>1 for sessions that an event at their end extends; otherwise 0.</summary>
    internal int Touch => Kind == StreamWindowKind.Session && !SplitsAtGap ? 1 : 0;

    /// <summary>Sessions and sliding windows may end at any time. They are closed at so many moments of their length, so that late events between two of these can be taken in together.</summary>
    private const int MomentsOfALength = 1_000;

    /// <summary>The watermark at which the first window is complete that an event of that time changes.</summary>
    /// <param name="time">The event's time.</param>
    public long FirstCompleteAt(long time) => Kind switch
    {
        StreamWindowKind.Several => Parts.Min(p => p.FirstCompleteAt(time)),
        StreamWindowKind.Cumulating => Math.Min(StepOf(time) + Slide, EndOf(time)),
        _ when Calendar is not null => Calendar.EndOf(time),
        StreamWindowKind.Tumbling or StreamWindowKind.Hopping => FirstStart(time) + Size,
        StreamWindowKind.Always => long.MaxValue,
        _ => time + 1 - Touch,
    };

    /// <summary>The watermark at which the last window is complete that an event of that time changes. A session may last longer with other events.</summary>
    /// <param name="time">The event's time.</param>
    public long LastCompleteAt(long time) => Kind switch
    {
        StreamWindowKind.Several => Parts.Max(p => p.LastCompleteAt(time)),
        StreamWindowKind.Cumulating => EndOf(time),
        _ when Calendar is not null => Calendar.EndOf(time),
        StreamWindowKind.Tumbling or StreamWindowKind.Hopping => Floor(time, Slide, Offset) + Size,
        StreamWindowKind.Sliding => time + Size + 1,
        StreamWindowKind.Always => long.MaxValue,
        _ => time + Size,
    };

    /// <summary>The last moment up to a watermark at which windows are closed.</summary>
    /// <param name="watermark">The watermark.</param>
    public long ClosingAt(long watermark) => Kind switch
    {
        _ when watermark < long.MinValue / 2 => long.MinValue,
        StreamWindowKind.Several => Parts.Max(p => p.ClosingAt(watermark)),
        StreamWindowKind.Cumulating => StepOf(watermark),
        _ when Calendar is not null => Calendar.StartOf(watermark),
        _ when Slide > 0 => Floor(watermark - Size, Slide, Offset) + Size,
        // Sessions close just before round times, so that one which ends at the watermark still takes an event of that time.
        _ => Floor(watermark, Step, -Touch),
    };

    /// <summary>The first moment from a watermark on at which windows are closed.</summary>
    /// <param name="watermark">The watermark.</param>
    public long ClosingFrom(long watermark) => Kind switch
    {
        StreamWindowKind.Several => Parts.Min(p => p.ClosingFrom(watermark)),
        StreamWindowKind.Cumulating => FirstCompleteAt(watermark - 1),
        _ when Calendar is not null => Calendar.EndOf(watermark - 1),
        _ => ClosingAt(watermark + (Slide > 0 ? Slide : Step) - 1),
    };

    private long Step => Math.Max(1, Size / MomentsOfALength);

    /// <summary>The watermark at which a window is complete: its end; for a sliding window, which holds its end, the moment after.</summary>
    /// <param name="end">The end of the window.</param>
    public long CompleteAt(long end) => Kind == StreamWindowKind.Sliding ? end + 1 : end;

    /// <summary>The earliest start of a window that is not complete by a watermark. A session may have begun earlier.</summary>
    internal long OldestOpen(long watermark) => Kind switch
    {
        StreamWindowKind.Several => Parts.Min(p => p.OldestOpen(watermark)),
        StreamWindowKind.Cumulating => StartOf(watermark),
        _ => Calendar?.StartOf(watermark) ?? (Slide > 0 ? FirstStart(watermark) : watermark - Size),
    };

    /// <summary>Whether two windows lie alike.</summary>
    internal bool IsLike(StreamWindow other) =>
        this with { Calendar = null, Parts = [] } == other with { Calendar = null, Parts = [] } && (Calendar?.Step, Calendar?.Zone) == (other.Calendar?.Step, other.Calendar?.Zone)
        && Parts.Count == other.Parts.Count && Parts.Zip(other.Parts).All(p => p.First.IsLike(p.Second));

    /// <summary>Whether a window may be complete by a watermark that was not by an earlier one. Between two watermarks no window that follows the clock may end;
    /// of the other kinds one may at any time.</summary>
    internal bool EndsBetween(long after, long upTo) => upTo > after && (after == long.MinValue || Kind switch
    {
        StreamWindowKind.Several => Parts.Any(p => p.EndsBetween(after, upTo)),
        StreamWindowKind.Cumulating => StepOf(upTo) > after,
        StreamWindowKind.Always => false, // What changes totals is a correction.
        _ => Slide == 0 || Calendar is not null || Floor(upTo - Size, Slide, Offset) > Floor(after - Size, Slide, Offset),
    });

    /// <summary>The start of the first tumbling or hopping window that holds a time.</summary>
    internal long FirstStart(long time) => Floor(time - Size, Slide, Offset) + Slide;

    /// <summary>The last multiple of a step, moved by an offset, that is not after a time.</summary>
    internal static long Floor(long time, long step, long offset)
    {
        var beyond = (time - offset) % step;
        return time - (beyond < 0 ? beyond + step : beyond);
    }

    private long StartOf(long time) => Calendar?.StartOf(time) ?? Floor(time, Size, Offset);

    private long EndOf(long time) => Calendar?.EndOf(time) ?? Floor(time, Size, Offset) + Size;

    /// <summary>The start of the step of a cumulating window that a time is in: the end of the one before.</summary>
    private long StepOf(long time)
    {
        var start = StartOf(time);
        return start + ((time - start) / Slide * Slide);
    }
}
