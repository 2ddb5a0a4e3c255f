namespace Pipeline.Streams;

/// <summary>
/// The points at which all partitions of all followed views checkpoint, so that their results cover the same source positions. A barrier
/// is a multiple of an interval in the hub's clock, so partitions agree on it without a message. Each interval is twice the next shorter
/// one, so views of different paces share the barriers of the slower view.
/// </summary>
/// <remarks>
/// Barriers only make equal positions frequent. A reader compares the positions themselves (<see cref="ConsistentCut"/>), so a barrier
/// that a partition misses delays a result, and never changes one. A busy partition skips barriers, but none of the required ones, which
/// are some seconds apart. Otherwise views on an overloaded machine might never meet.
/// </remarks>
internal static class Barriers
{
    public static TimeSpan Shortest { get; } = TimeSpan.FromMicroseconds(62_500);

    /// <summary>How long a partition that has events, and publishes none, holds the others at a barrier.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromSeconds(10);

    /// <summary>Older events are a backlog, which has no required barriers.</summary>
    public static TimeSpan MaxAge { get; } = TimeSpan.FromMinutes(5);

    /// <summary>The least time between two required barriers.</summary>
    public static TimeSpan ShortestRequired { get; } = TimeSpan.FromSeconds(4);

    /// <summary>The first required barrier after an event. Those of older events are further apart.</summary>
    /// <param name="enqueued">When the hub took the event, in microseconds since 1970.</param>
    /// <param name="interval">The view's own interval, which may be longer than that of the required barriers.</param>
    /// <param name="now">The time.</param>
    public static long NextRequired(long enqueued, TimeSpan interval, DateTimeOffset now)
    {
        var from = Math.Max(enqueued, Micros.Of(now - MaxAge));
        var length = new[] { interval, ShortestRequired, AtMost(TimeSpan.FromMicroseconds((Micros.Of(now) - from) / 8)) }.Max();
        return Last(from, length) + Micros.Of(length);
    }

    /// <summary>The longest interval that is no longer than a time, or else the shortest.</summary>
    public static TimeSpan AtMost(TimeSpan time) => Shortest * (1L << (int)long.Log2(Math.Max(1, time.Ticks / Shortest.Ticks)));

    /// <summary>The shortest interval that is at least as long as a time.</summary>
    public static TimeSpan AtLeast(TimeSpan time) => AtMost(time) is var interval && interval >= time ? interval : 2 * interval;

    /// <summary>The interval for events of some age. A partition that has fallen behind catches up by fewer checkpoints.</summary>
    public static TimeSpan Stretch(TimeSpan interval, long enqueued, DateTimeOffset now) =>
        AtMost(TimeSpan.FromMicroseconds((Micros.Of(now) - enqueued) / 2)) is var byAge && byAge > interval ? byAge : interval;

    /// <summary>The last barrier at or before a time, both in microseconds since 1970.</summary>
    public static long Last(long time, TimeSpan interval) => time - (time % Micros.Of(interval));
}
