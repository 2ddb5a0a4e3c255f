using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>What every connection works with.</summary>
/// <param name="Hubs">The hubs by name; without regard to case.</param>
/// <param name="Tokens">Proves tokens.</param>
/// <param name="Time">The clock of their expiry.</param>
/// <param name="Logger">Where connections log.</param>
internal sealed record AmqpServices(IReadOnlyDictionary<string, EventHub> Hubs, SharedAccessTokens Tokens, TimeProvider Time, ILogger Logger)
{
    private readonly ConcurrentDictionary<PartitionLog, IdempotentProducers> _producers = [];

    /// <summary>The idempotent producers of a partition.</summary>
    public IdempotentProducers ProducersOf(PartitionLog partition) => _producers.GetOrAdd(partition, log => new IdempotentProducers(log));
}
