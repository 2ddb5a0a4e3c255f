using System.Text.Json.Serialization;

namespace Pipeline.Streams;

/// <summary>How far a task's windows have been given out for good. Keep it with the state, and give it back when the state is restored.</summary>
/// <param name="Watermark">Windows that were complete by then have been given out for good.</param>
/// <param name="Revision">Corrections up to this one have been given out for good.</param>
/// <param name="Horizon">Windows that were complete by then are forgotten.</param>
internal sealed record StreamPosition(long Watermark, long Revision, long Horizon)
{
    /// <summary>Nothing has been given out.</summary>
    public static StreamPosition Start { get; } = new(long.MinValue, 0, long.MinValue);

    /// <summary>Of running totals: keys whose time to live had ended by then are not in the result.</summary>
    public long Expired { get; init; } = long.MinValue;

    /// <summary>Of running totals: no earlier event is expected, so keys that had expired by then may be removed.</summary>
    public long Settled { get; init; } = long.MinValue;

    /// <summary>Where empty windows are emitted: the start of the first pane with an event; null before that.</summary>
    public long? FirstPane { get; init; }

    /// <summary>Of windows over a temporal join: how far events have been joined.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JoinPosition? Join { get; init; }
}

/// <summary>Events up to a time, of the batches up to a number, have been joined.</summary>
internal sealed record JoinPosition(long Horizon, long Batch);
