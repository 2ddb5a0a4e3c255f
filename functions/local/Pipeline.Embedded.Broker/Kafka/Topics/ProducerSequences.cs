using Pipeline.Embedded.EventHubs.Amqp;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Records;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Topics;

/// <summary>
/// What a partition remembers of the producers that number their batches: a batch that comes again, since its answer was lost, is
/// answered again and not stored again; one that comes too early is refused. After a start, the log tells the numbers.
/// </summary>
/// <param name="partition">The partition.</param>
/// <param name="ids">Tells which producers are older than the start.</param>
internal sealed class ProducerSequences(PartitionLog partition, ProducerIds ids)
{
    // No producer has more on their way.
    private const int Remembered = 5;

    // What comes again after a start had been stored shortly before the end.
    private const long RememberedBytes = 64L << 20;
    private const int MostProducers = 1000;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, Producer> _producers = [];
    private long _turn;

    /// <summary>Appends a batch, unless that has been done; gives the offset of its first record.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="append">Begins to append it.</param>
    /// <exception cref="RefusedException">The batch is out of turn.</exception>
    public Task<long> AppendAsync(in RecordBatch batch, Func<Task<long>> append)
    {
        // Batches go to the log in the order in which they are counted.
        lock (_lock)
        {
            var producer = Find(batch);
            producer.LastTurn = ++_turn;
            foreach (var earlier in producer.Batches)
            {
                if (earlier.First == batch.BaseSequence && earlier.Count == batch.Count) return earlier.Appending;
            }

            if (producer.Batches.Count > 0 && batch.BaseSequence != producer.Next)
            {
                throw Distance(producer.Next, batch.BaseSequence) < 0
                    ? new RefusedException(
                        ErrorCode.DuplicateSequenceNumber, $"The batch at sequence number {batch.BaseSequence} was already stored.")
                    : new RefusedException(ErrorCode.OutOfOrderSequenceNumber,
                        $"The batch starts at sequence number {batch.BaseSequence}; expected {producer.Next}.");
            }

            var appending = append();
            producer.Remember(new Batch(batch.BaseSequence, batch.Count, appending));
            return appending;
        }
    }

    private Producer Find(in RecordBatch batch)
    {
        if (_producers.TryGetValue(batch.ProducerId, out var known))
        {
            if (batch.ProducerEpoch < known.Epoch)
                throw new RefusedException(ErrorCode.InvalidProducerEpoch, $"Producer {batch.ProducerId} has since restarted with epoch {known.Epoch}.");
            // What could not be stored is forgotten with the rest: the producer sends it again.
            if (batch.ProducerEpoch == known.Epoch && !known.Batches.Any(earlier => earlier.Appending.IsFaulted)) return known;
        }
        else if (_producers.Count == MostProducers)
        {
            _producers.Remove(_producers.MinBy(producer => producer.Value.LastTurn).Key);
        }

        // One who is not known is believed, whatever number it begins with.
        var stored = known is not null || ids.IsOfThisStart(batch.ProducerId) ? null : ReadLog(batch.ProducerId);
        return _producers[batch.ProducerId] = stored?.Epoch == batch.ProducerEpoch ? stored : new Producer(batch.ProducerEpoch);
    }

    // The last event of each batch tells its number.
    private Producer? ReadLog(long producerId)
    {
        Producer? found = null;
        var reader = partition.OpenReader(LogPosition.FromOffset(Math.Max(0, partition.End - RememberedBytes)));
        while (reader.ReadAvailable() is { Count: > 0 } events)
        {
            foreach (var stored in events)
            {
                if (ProducerSequence.Read(stored.Annotations) is not { } last || last.ProducerId != producerId) continue;
                if (found?.Epoch != last.Epoch) found = new Producer(last.Epoch);
                var count = After(last.Number, 1 - found.Next);
                found.Remember(new Batch(found.Next, count, Task.FromResult(stored.SequenceNumber - count + 1)));
            }
        }

        return found;
    }

    // Numbers begin again at 0 behind the largest.
    private static int After(int sequence, int count) => (int)(((long)sequence + count) & int.MaxValue);

    private static int Distance(int from, int to) => ((to - from) << 1) >> 1;

    private readonly record struct Batch(int First, int Count, Task<long> Appending);

    private sealed class Producer(short epoch)
    {
        public short Epoch { get; } = epoch;

        public Queue<Batch> Batches { get; } = new(Remembered);

        /// <summary>The number that the next batch starts at.</summary>
        public int Next { get; private set; }

        public long LastTurn { get; set; }

        public void Remember(Batch batch)
        {
            if (Batches.Count == Remembered) Batches.Dequeue();
            Batches.Enqueue(batch);
            Next = After(batch.First, batch.Count);
        }
    }
}
