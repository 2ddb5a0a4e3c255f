using System.Diagnostics;
using Confluent.Kafka;

namespace Pipeline.Streams.Kafka;

/// <summary>
/// One consumer and its thread, which reads the partitions of a topic for their subscriptions. A partition whose reader does not keep
/// up is unassigned until it has room again, so that it holds back neither the others nor memory. The consumer closes when it has
/// had no subscription for a while.
/// </summary>
internal sealed class TopicConsumer
{
    // Small rounds let the client's objects die young: the garbage collector copies all that are on their way.
    private const int MaxRoundRecords = 1_000;
    private const int MaxRoundBytes = 512 << 10;

    private static readonly TimeSpan s_pollTimeout = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_deliveryTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_linger = TimeSpan.FromSeconds(30);

    private readonly KafkaClients _clients;
    private readonly Thread _thread;
    private readonly Dictionary<int, PartitionSubscription> _subscriptions = [];

    // Used by the thread alone.
    private readonly Dictionary<int, PartitionSubscription> _assigned = [];
    private long _usedAt = Stopwatch.GetTimestamp();
    private Error? _error;

    private volatile bool _isStopping;

    /// <summary>Starts with one subscription.</summary>
    public TopicConsumer(KafkaClients clients, string topic, PartitionSubscription first)
    {
        (_clients, Topic) = (clients, topic);
        _subscriptions[first.Partition] = first;
        _thread = new Thread(Run) { IsBackground = true, Name = $"Kafka consumer {topic}" };
        _thread.UnsafeStart();
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>Whether the consumer is closed.</summary>
    public bool HasEnded => !_thread.IsAlive;

    /// <summary>Adds a subscription, unless its partition has one or the consumer is closing.</summary>
    public bool TryAdd(PartitionSubscription subscription)
    {
        lock (_subscriptions)
        {
            if (_isStopping || _subscriptions.GetValueOrDefault(subscription.Partition) is { IsClosed: false })
                return false;
            _subscriptions[subscription.Partition] = subscription;
            return true;
        }
    }

    /// <summary>Lets the thread end.</summary>
    public void Stop() => _isStopping = true;

    /// <summary>Waits until it has.</summary>
    public void Join() => _thread.Join();

    private void Run()
    {
        try
        {
            using var consumer = _clients.Consumer(error =>
                _error = error.IsFatal || error.Code == ErrorCode.Local_AllBrokersDown ? error : _error);
            while (_error is null && Open() is { } open)
            {
                Assign(consumer, open);
                Poll(consumer);
            }

            End(_clients.Failure(Topic, _error ?? ErrorCode.Local_Destroy));
        }
        catch (Exception e)
        {
            End(e is KafkaException kafka ? _clients.Failure(Topic, kafka.Error) : e);
        }
    }

    private void End(Exception error)
    {
        lock (_subscriptions)
        {
            _isStopping = true;
            foreach (var subscription in _subscriptions.Values)
                subscription.Fail(error);
        }
    }

    // Null where the consumer is to close.
    private List<PartitionSubscription>? Open()
    {
        lock (_subscriptions)
        {
            var open = _subscriptions.Values.Where(subscription => !subscription.IsClosed).ToList();
            if (open.Count > 0)
                _usedAt = Stopwatch.GetTimestamp();
            else if (Stopwatch.GetElapsedTime(_usedAt) > s_linger)
                _isStopping = true;
            return _isStopping ? null : open;
        }
    }

    private void Assign(IConsumer<byte[]?, byte[]?> consumer, List<PartitionSubscription> open)
    {
        var began = Stopwatch.GetTimestamp();
        foreach (var (partition, subscription) in _assigned)
        {
            if (!subscription.IsClosed && subscription.TryDeliver(s_deliveryTimeout - Stopwatch.GetElapsedTime(began)))
                continue;
            consumer.IncrementalUnassign([new TopicPartition(Topic, partition)]);
            _assigned.Remove(partition);
        }

        foreach (var subscription in open.Where(one => !_assigned.ContainsKey(one.Partition) && one.TryDeliver(TimeSpan.Zero)))
        {
            consumer.IncrementalAssign([new TopicPartitionOffset(Topic, subscription.Partition, subscription.Next)]);
            _assigned[subscription.Partition] = subscription;
        }
    }

    private void Poll(IConsumer<byte[]?, byte[]?> consumer)
    {
        try
        {
            for (var (records, bytes) = (0, 0L); records < MaxRoundRecords && bytes < MaxRoundBytes; records++)
            {
                if (consumer.Consume(records == 0 ? s_pollTimeout : TimeSpan.Zero) is not { } result)
                    return;
                _assigned.GetValueOrDefault(result.Partition.Value)?.Add(result);
                bytes += (result.Message?.Value?.Length ?? 0) + (result.Message?.Key?.Length ?? 0);
            }
        }
        catch (ConsumeException e) when (e.Error.Code == ErrorCode.GroupAuthorizationFailed)
        {
            // The client looks for its group's coordinator, but does not need it.
        }
        catch (ConsumeException e) when (!e.Error.IsFatal && _assigned.TryGetValue(e.ConsumerRecord?.Partition.Value ?? -1, out var failed))
        {
            failed.Fail(_clients.Failure(Topic, e.Error));
        }
    }
}
