namespace Pipeline.Streams;

/// <summary>Computes when a partition is next due. Null stands for never.</summary>
internal static class DueTime
{
    // A timer may be set for any time, also one that the calendar does not have.
    private static readonly long s_farthest = Micros.Of(TimeSpan.FromDays(36_500));

    public static DateTimeOffset? Earliest(params DateTimeOffset?[] times) => times.Min();

    /// <summary>When a watermark that follows the clock reaches a time.</summary>
    /// <param name="target">The time; null for none.</param>
    /// <param name="watermark">Where the watermark stood at a moment; null if there is no watermark.</param>
    /// <param name="moment">That moment.</param>
    public static DateTimeOffset? Of(long? target, long? watermark, DateTimeOffset moment) =>
        (Int128?)target - watermark is { } ahead ? moment + TimeSpan.FromMicroseconds((long)Int128.Clamp(ahead, 0, s_farthest)) : null;

    public static DateTimeOffset? NotBefore(DateTimeOffset? due, DateTimeOffset earliest) => due < earliest ? earliest : due;
}
