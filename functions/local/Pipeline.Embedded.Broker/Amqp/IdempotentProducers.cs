using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>
/// The idempotent producers of a partition. They number their events, so that a batch which comes again because its acknowledgement
/// was lost is acknowledged anew and not stored again. The log remembers the numbers, with the events.
/// </summary>
/// <param name="partition">The partition.</param>
internal sealed class IdempotentProducers(PartitionLog partition)
{
    /// <summary>The capability by which producers ask for it.</summary>
    public const string Capability = "com.microsoft:idempotent-producer";

    // What comes again after a start had been stored shortly before the end.
    private const long RememberedBytes = 64L << 20;
    private const int MostProducers = 10_000;

    private static readonly Symbol s_id = "com.microsoft:producer-id";
    private static readonly Symbol s_epoch = "com.microsoft:producer-epoch";
    private static readonly Symbol s_number = "com.microsoft:producer-sequence-number";

    private readonly Lock _lock = new();
    private Dictionary<long, Batch>? _lastBatches;

    private Dictionary<long, Batch> LastBatches => _lastBatches ??= ReadLog();

    /// <summary>Completes what a producer's link says: who it is, and which number its last event had.</summary>
    /// <exception cref="AmqpException">Another has its id and a higher epoch.</exception>
    public void Attach(Attach attach)
    {
        var properties = attach.Properties ??= [];
        lock (_lock)
        {
            // Some clients know no larger numbers.
            var id = properties[s_id] as long? ?? Random.Shared.NextInt64(1, 1L << 53);
            var known = LastBatches.GetValueOrDefault(id).Last;
            var attached = new ProducerSequence(id, properties[s_epoch] as short? ?? known.Epoch, properties[s_number] as int? ?? known.Number);
            if (attached.Epoch < known.Epoch) throw Stolen(known);
            if (attached.Epoch > known.Epoch) Remember(new Batch(attached, Task.CompletedTask));
            (properties[s_id], properties[s_epoch], properties[s_number]) = (id, attached.Epoch, attached.Number);
        }
    }

    /// <summary>Appends a batch, unless it is its producer's last one again, and ends when it is safe on the disk.</summary>
    /// <exception cref="AmqpException">It does not follow its producer's last one, or another has taken the producer's place.</exception>
    public Task AppendAsync(IReadOnlyList<EventToAppend> events)
    {
        if (ProducerSequence.Read(events[0].Annotations) is not { } first) return partition.AppendAsync(events);
        var last = first with { Number = first.After(events.Count - 1) };
        lock (_lock)
        {
            // One who is not known is believed.
            if (LastBatches.TryGetValue(first.ProducerId, out var known) && !known.Appended.IsFaulted)
            {
                if (first.Epoch < known.Last.Epoch) throw Stolen(known.Last);
                if (last == known.Last) return known.Appended;
                if (first.Epoch == known.Last.Epoch && first.Number != known.Last.After(1)) throw OutOfOrder(first, known.Last);
            }

            var appended = partition.AppendAsync(events);
            Remember(new Batch(last, appended));
            return appended;
        }
    }

    private static AmqpException Stolen(ProducerSequence owner) => AmqpErrors.Refusal(AmqpErrors.ProducerStolen,
        $"Producer ID {owner.ProducerId} is owned by a producer with epoch {owner.Epoch}; use that epoch or higher, or another ID.");

    private static AmqpException OutOfOrder(ProducerSequence first, ProducerSequence last) => AmqpErrors.Refusal(AmqpErrors.OutOfOrderSequence,
        $"The batch starts with sequence number {first.Number}, but {last.After(1)} was expected. Continue with a new producer.");

    private Dictionary<long, Batch> ReadLog()
    {
        var batches = new Dictionary<long, Batch>();
        var reader = partition.OpenReader(LogPosition.FromOffset(Math.Max(0, partition.End - RememberedBytes)));
        while (reader.ReadAvailable() is { Count: > 0 } events)
        {
            foreach (var stored in events)
            {
                if (ProducerSequence.Read(stored.Annotations) is { } last) batches[last.ProducerId] = new Batch(last, Task.CompletedTask);
            }
        }

        return batches;
    }

    private void Remember(Batch batch)
    {
        if (LastBatches.Count >= MostProducers) LastBatches.Clear();
        LastBatches[batch.Last.ProducerId] = batch;
    }

    /// <summary>A batch of a producer.</summary>
    /// <param name="Last">Its last event.</param>
    /// <param name="Appended">Ends when it is safe on the disk.</param>
    private readonly record struct Batch(ProducerSequence Last, Task Appended);
}
