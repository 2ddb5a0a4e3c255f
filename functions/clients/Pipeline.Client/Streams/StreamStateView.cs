using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>The status and metrics of a stream (<c>GET /api/streams/{name}/state</c>).</summary>
/// <param name="Name">The stream's name.</param>
/// <param name="Status">Whether the stream is running or paused.</param>
/// <param name="Generation">The generation, which identifies the current pass over the event log.</param>
/// <param name="Watermark">The minimum watermark of the partitions that close windows; null before the first event.</param>
/// <param name="Lag">The number of events in the hub that are not yet included in any state; null if unknown.</param>
/// <param name="EventsPerSecond">Total throughput of all input partitions.</param>
/// <param name="Counters">Total event counts of all partitions.</param>
/// <param name="Keys">The number of open keys and windows in all partitions.</param>
/// <param name="Bytes">The memory they use, in bytes.</param>
/// <param name="Alarms">Problems that need attention; empty if the stream is healthy.</param>
/// <param name="Partitions">Details for each partition.</param>
public sealed record StreamStateView(
    string Name, StreamStatus Status, int Generation, DateTimeOffset? Watermark, long? Lag, double EventsPerSecond, StreamCounters Counters,
    long Keys, long Bytes, IReadOnlyList<StreamAlarm> Alarms, IReadOnlyList<StreamPartitionView> Partitions)
{
    /// <summary>What may be a mistake in the spec, such as a column that no event has had; null for nothing.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>How the latest scored rows differ from the model's training rows; null if they were not compared.</summary>
    public IReadOnlyList<ColumnDrift>? Drift { get; init; }

    /// <summary>The last alarm of each kind and partition that has ended.</summary>
    internal IReadOnlyList<EndedAlarm> EndedAlarms { get; init; } = [];
}

/// <summary>An alarm that is no longer raised.</summary>
internal sealed record EndedAlarm(StreamAlarm Alarm, DateTimeOffset EndedAt);
