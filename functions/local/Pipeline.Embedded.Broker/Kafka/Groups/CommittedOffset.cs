namespace Pipeline.Embedded.EventHubs.Kafka.Groups;

/// <summary>How far a consumer group has read a partition.</summary>
/// <param name="Offset">The next offset to read.</param>
/// <param name="Metadata">What the client wants to remember with it.</param>
internal sealed record CommittedOffset(long Offset, string Metadata);
