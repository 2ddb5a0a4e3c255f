using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs.Kafka.Groups;
using Pipeline.Embedded.EventHubs.Kafka.Topics;

namespace Pipeline.Embedded.EventHubs.Kafka;

/// <summary>What every connection works with.</summary>
/// <param name="Hubs">The hubs by name; without regard to case.</param>
/// <param name="Writer">Stores what producers send.</param>
/// <param name="Groups">Looks after the consumer groups.</param>
/// <param name="Offsets">Keeps how far the groups have read.</param>
/// <param name="Credentials">Proves who may connect.</param>
/// <param name="Creator">Creates topics.</param>
/// <param name="Time">The clock of timeouts.</param>
/// <param name="Logger">Where connections log.</param>
internal sealed record KafkaServices(
    IReadOnlyDictionary<string, EventHub> Hubs, TopicWriter Writer, GroupCoordinator Groups, CommittedOffsets Offsets,
    PlainCredentials Credentials, TopicCreator Creator, TimeProvider Time, ILogger Logger);
