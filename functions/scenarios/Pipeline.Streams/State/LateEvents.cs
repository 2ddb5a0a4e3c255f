namespace Pipeline.Streams;

/// <summary>Events that came too late for a stream's state, so that its result lacks them until it is corrected.</summary>
/// <param name="Count">How many they are. Behind a shuffle, the events of a group count as one.</param>
/// <param name="Earliest">The earliest of their event times, in microseconds since 1970.</param>
/// <param name="MaxLateness">How far the latest of them was behind the watermark, in microseconds.</param>
/// <param name="FirstAt">When the first one came.</param>
/// <param name="LastAt">When the last one came.</param>
internal sealed record LateEvents(long Count, long Earliest, long MaxLateness, DateTimeOffset FirstAt, DateTimeOffset LastAt)
{
    /// <summary>Whether some are of results that an earlier generation has emitted, and that this one cannot compute.</summary>
    public bool AreInherited { get; init; }

    /// <summary>The events of two sets; null for none.</summary>
    public static LateEvents? Union(LateEvents? one, LateEvents? other) => one is null || other is null ? one ?? other : new(
        one.Count + other.Count, Math.Min(one.Earliest, other.Earliest), Math.Max(one.MaxLateness, other.MaxLateness),
        one.FirstAt < other.FirstAt ? one.FirstAt : other.FirstAt, one.LastAt > other.LastAt ? one.LastAt : other.LastAt)
    {
        AreInherited = one.AreInherited || other.AreInherited,
    };

    /// <summary>Those of all partitions; null for none.</summary>
    public static LateEvents? Of(IEnumerable<PartitionState> states) =>
        states.Select(state => state.Late).Aggregate(default(LateEvents), Union);
}
