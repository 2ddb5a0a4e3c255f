using System.Globalization;
using System.Text;
using Confluent.Kafka;

namespace Pipeline.Streams.Kafka;

/// <summary>Writes events to the topics of a cluster: the partition key is the record's key, and properties are headers of text.</summary>
internal sealed class KafkaSender(KafkaClients clients) : IEventHubSender, IDisposable
{
    private static readonly TimeSpan s_queueBackoff = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private Session? _session;

    /// <inheritdoc/>
    public async Task SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, CancellationToken cancellationToken = default)
    {
        var session = Open();
        var deliveries = new List<Task>(events.Count);
        try
        {
            foreach (var one in events)
            {
                var record = RecordOf(one);
                Task delivery;
                while (IsQueueFull(delivery = session.Producer.ProduceAsync(hub, record, CancellationToken.None)))
                    await Task.Delay(s_queueBackoff, cancellationToken);
                deliveries.Add(delivery);
                if (delivery.IsFaulted)
                    break;
            }

            await Task.WhenAll(deliveries).WaitAsync(session.Closed.Token).WaitAsync(cancellationToken);
        }
        catch (KafkaException e)
        {
            if (e.Error.IsFatal || e.Error.Code == ErrorCode.Local_Fatal)
                Close(session);
            throw clients.Failure(hub, e.Error);
        }
    }

    /// <summary>Not needed: the producer chooses partitions itself.</summary>
    public Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void Dispose() => Close(_session);

    private static bool IsQueueFull(Task delivery) =>
        delivery.Exception?.InnerException is KafkaException { Error.Code: ErrorCode.Local_QueueFull };

    private static Message<byte[]?, byte[]?> RecordOf(in OutgoingEvent one)
    {
        var headers = new Headers();
        foreach (var (name, value) in one.Properties ?? Enumerable.Empty<KeyValuePair<string, object>>())
            headers.Add(name, Encoding.UTF8.GetBytes(Convert.ToString(value, CultureInfo.InvariantCulture) ?? ""));
        return new()
        {
            Key = one.PartitionKey is { } key ? Encoding.UTF8.GetBytes(key) : null,
            Value = one.Body.IsEmpty ? null : one.Body.ToArray(),
            Headers = headers,
        };
    }

    private Session Open()
    {
        lock (_gate)
            return _session ??= new Session(clients.Producer(), new CancellationTokenSource());
    }

    // A producer that is disposed reports no more deliveries, so those who wait for them are cancelled.
    private void Close(Session? session)
    {
        lock (_gate)
        {
            if (session is null || !ReferenceEquals(session, _session))
                return;
            _session = null;
        }

        session.Closed.Cancel();
        session.Producer.Dispose();
    }

    private sealed record Session(IProducer<byte[]?, byte[]?> Producer, CancellationTokenSource Closed);
}
