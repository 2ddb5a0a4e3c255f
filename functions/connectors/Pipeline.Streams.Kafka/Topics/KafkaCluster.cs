namespace Pipeline.Streams.Kafka;

/// <summary>The clients of one Kafka cluster.</summary>
internal sealed class KafkaCluster(KafkaClients clients, TimeProvider time) : IDisposable
{
    private readonly List<TopicConsumer> _consumers = [];
    private bool _isDisposed;

    /// <summary>Answers questions about topics.</summary>
    public KafkaMetadata Metadata { get; } = new(clients);

    /// <summary>Writes to topics.</summary>
    public KafkaSender Sender { get; } = new(clients);

    /// <summary>
    /// Starts reading a partition. A topic's partitions share a consumer; only a further reader of the same partition needs another.
    /// </summary>
    public PartitionSubscription Subscribe(string topic, int partition, long first)
    {
        var subscription = new PartitionSubscription(partition, first, time);
        lock (_consumers)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _consumers.RemoveAll(consumer => consumer.HasEnded);
            if (!_consumers.Exists(consumer => consumer.Topic == topic && consumer.TryAdd(subscription)))
                _consumers.Add(new TopicConsumer(clients, topic, subscription));
        }

        return subscription;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_consumers)
        {
            _isDisposed = true;
            _consumers.ForEach(consumer => consumer.Stop());
            _consumers.ForEach(consumer => consumer.Join());
        }

        Sender.Dispose();
        Metadata.Dispose();
    }
}
