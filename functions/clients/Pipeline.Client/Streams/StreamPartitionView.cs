namespace Pipeline.Streams;

/// <summary>The status and metrics of one partition of a stream.</summary>
/// <param name="Stage">The stage the partition belongs to: input or shuffle.</param>
/// <param name="Partition">The partition number.</param>
/// <param name="Watermark">Windows that end at or before this time are closed; null before the first event.</param>
/// <param name="LatestEvent">The latest event time.</param>
/// <param name="SequenceNumber">The sequence number of the last event included in the state; -1 if there is none.</param>
/// <param name="Lag">The number of events in the hub that are not yet included in the state; null if unknown.</param>
/// <param name="EventsPerSecond">Throughput over the most recent seconds that had events.</param>
/// <param name="Counters">Event counts for the current generation.</param>
/// <param name="Keys">The number of open keys and windows.</param>
/// <param name="Bytes">The memory they use, in bytes.</param>
/// <param name="Pending">Committed outputs that have not yet been acknowledged by all sinks.</param>
/// <param name="Commit">The number of commits.</param>
/// <param name="CommittedAt">The time of the last commit.</param>
/// <param name="TimeUnit">The unit of numeric event times (Unix timestamps), inferred from their magnitude; null if they are
/// strings.</param>
/// <param name="Hub">The joined hub the partition belongs to, whose partitions are numbered from 10,000; null for other partitions.</param>
public sealed record StreamPartitionView(
    StreamStage Stage, int Partition, DateTimeOffset? Watermark, DateTimeOffset? LatestEvent, long SequenceNumber, long? Lag, double EventsPerSecond,
    StreamCounters Counters, long Keys, long Bytes, int Pending, long Commit, DateTimeOffset CommittedAt, EpochUnit? TimeUnit = null, string? Hub = null);
