using System.Runtime.CompilerServices;

namespace Pipeline.Streams.Kafka;

/// <summary>Reads Kafka topics as the logs of hubs: an offset is a sequence number. No offset is committed to Kafka.</summary>
internal sealed class KafkaLog(KafkaClusters clusters, TimeProvider clock) : IKafkaLog
{
    private static readonly TimeSpan s_readTimeout = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public string? FaultOf(string connection) => clusters.FaultOf(connection);

    /// <inheritdoc/>
    public Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken) =>
        ClusterOf(hub, out var topic).Metadata.CountPartitionsAsync(topic, cancellationToken);

    /// <inheritdoc/>
    public Task<LogRange> RangeAsync(string hub, int partition, CancellationToken cancellationToken) =>
        ClusterOf(hub, out var topic).Metadata.RangeAsync(topic, partition, cancellationToken);

    /// <inheritdoc/>
    public Task<long> FirstSinceAsync(string hub, int partition, DateTimeOffset time, CancellationToken cancellationToken) =>
        ClusterOf(hub, out var topic).Metadata.FirstSinceAsync(topic, partition, time, cancellationToken);

    /// <inheritdoc/>
    public async IAsyncEnumerable<IReadOnlyList<StreamEvent>> ReadAsync(
        string hub, int partition, long first, long last, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (first > last)
            yield break;
        using var subscription = ClusterOf(hub, out var topic).Subscribe(topic, partition, first);
        for (var next = first; next <= last;)
        {
            var batch = await NextAsync(subscription, hub, cancellationToken);
            next = batch.Next;
            var events = next <= last + 1 ? batch.Events : [.. batch.Events.TakeWhile(one => one.SequenceNumber <= last)];
            if (events.Count > 0)
                yield return events;
        }
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<IReadOnlyList<StreamEvent>> ScanAsync(
        string hub, int partition, long first, long last, bool withProperties, CancellationToken cancellationToken) =>
        EventBuffer.BatchAsync(ReadAsync(hub, partition, first, last, cancellationToken), withProperties, clock);

    /// <inheritdoc/>
    public async IAsyncEnumerable<LogBatch> FollowAsync(
        string hub, int partition, long first, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var subscription = ClusterOf(hub, out var topic).Subscribe(topic, partition, first);
        await foreach (var batch in subscription.Batches.ReadAllAsync(cancellationToken))
            yield return batch;
    }

    private async Task<LogBatch> NextAsync(PartitionSubscription subscription, string hub, CancellationToken cancellationToken)
    {
        try
        {
            await subscription.Batches.WaitToReadAsync(cancellationToken).AsTask().WaitAsync(s_readTimeout, cancellationToken);
            return await subscription.Batches.ReadAsync(cancellationToken);
        }
        catch (TimeoutException e)
        {
            // Fails with the cause, if that is the cluster.
            await RangeAsync(hub, subscription.Partition, cancellationToken);
            throw new EventHubException($"Timed out reading the {KafkaTopic.Of(hub)}, although it has records.", e);
        }
    }

    private KafkaCluster ClusterOf(string hub, out string topic)
    {
        (var connection, topic) = KafkaTopic.Of(hub)!;
        return clusters.Of(connection);
    }
}
