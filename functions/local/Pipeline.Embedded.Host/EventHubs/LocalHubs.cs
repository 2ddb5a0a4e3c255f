using System.Globalization;
using System.Text;
using Microsoft.Extensions.Configuration;
using Pipeline.Embedded.EventHubs.Log;
using Pipeline.Embedded.EventHubs.Trigger;
using Pipeline.Streams;

namespace Pipeline.Embedded.EventHubs;

/// <summary>Gives streams direct access to the logs of this process's endpoint.</summary>
/// <param name="endpoint">Gives the endpoint; null if there is none, or none yet.</param>
/// <param name="configuration">The settings, with the app's connection.</param>
internal sealed class LocalHubs(Func<EventHubsEndpoint?> endpoint, IConfiguration configuration) : ILocalHubs
{
    public ILocalHub? Find(string name) =>
        endpoint() is { } own && configuration[EventHubServices.ConnectionName] is { } connection && own.IsMeantBy(connection)
        && own.Hubs.TryGetValue(name, out var hub)
            ? new LocalHub(hub)
            : null;

    private sealed class LocalHub(EventHub hub) : ILocalHub
    {
        private const int BatchBytes = 16 << 20;
        private const int BatchEvents = 100_000;

        public int PartitionCount => hub.Partitions.Count;

        public DateTimeOffset CreatedAt => hub.CreatedAt;

        public LogRange Range(int partition)
        {
            var state = LogOf(partition).State;
            return new LogRange(
                state.BeginSequenceNumber, state.NextSequenceNumber - 1, DateTimeOffset.FromUnixTimeMilliseconds(state.LastEnqueuedTime));
        }

        // Bodies stay in the reader's buffer, and carriers are reused: nothing is allocated per event.
        public IEnumerable<IReadOnlyList<StreamEvent>> Scan(int partition, long first, long last)
        {
            var reader = LogOf(partition).OpenReader(LogPosition.FromSequenceNumber(first), BatchBytes, BatchEvents);
            var (batch, carriers) = (new List<StreamEvent>(), new List<Carrier>());
            for (var next = first; next <= last; next += batch.Count)
            {
                var stored = reader.ReadAvailable();
                if (stored.Count == 0 || stored[0].SequenceNumber != next)
                    throw new EventHubException(
                        $"The event hub '{hub.Name}' deleted events of partition {partition} while they were read.");
                batch.Clear();
                for (var i = 0; i < stored.Count && next + i <= last; i++)
                {
                    if (i == carriers.Count)
                        carriers.Add(new Carrier(stored, i));
                    var one = stored[i];
                    batch.Add(new StreamEvent(EventBody.Find(one.Sections), one.SequenceNumber, one.EnqueuedTime * 1_000, null)
                    {
                        Carrier = carriers[i],
                    });
                }

                yield return batch;
            }
        }

        public Task AppendAsync(int partition, IReadOnlyList<ReadOnlyMemory<byte>> bodies) =>
            LogOf(partition).AppendAsync([.. bodies.Select(body => new EventToAppend(default, default, 0, EventBody.Encode(body.Span)))]);

        private PartitionLog LogOf(int partition) => partition < PartitionCount
            ? hub.Partitions[partition]
            : throw new EventHubException($"The event hub '{hub.Name}' has no partition {partition}.");
    }

    /// <summary>Stands for one position in a reader's current batch, which is the same list after every read.</summary>
    private sealed class Carrier(IReadOnlyList<StoredEvent> batch, int index) : IEventProperties, IEventOffset
    {
        public string OffsetString => batch[index].Offset.ToString(CultureInfo.InvariantCulture);

        public object? Find(string name)
        {
            var stored = batch[index];
            if (name == EventProperties.PartitionKey)
                return stored.PartitionKey.IsEmpty ? null : Encoding.UTF8.GetString(stored.PartitionKey.Span);
            return new AmqpEvent(stored, new byte[AmqpEvent.LengthOf(stored)], 0).Find(name);
        }
    }
}
