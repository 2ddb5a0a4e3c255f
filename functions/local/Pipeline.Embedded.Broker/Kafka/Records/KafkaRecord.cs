namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>What a consumer gets of an event, besides its headers.</summary>
/// <param name="Key">The key of a Kafka producer; null where the event has none.</param>
/// <param name="Value">The body; null where the event has none.</param>
/// <param name="HeaderCount">The number of its headers.</param>
internal readonly record struct KafkaRecord(ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, int HeaderCount);
