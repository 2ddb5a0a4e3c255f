using System.Collections.Concurrent;
using System.Diagnostics;
using Confluent.Kafka;

namespace Pipeline.Streams.Kafka;

/// <summary>
/// Asks a cluster for partitions and offsets. While it or a topic is unreachable, calls fail at once and one retries in the
/// background: the timer that asks for all streams must not wait for the timeouts of one.
/// </summary>
internal sealed class KafkaMetadata(KafkaClients clients) : IDisposable
{
    // The scope of an outage of the whole cluster; no topic has this name.
    private const string Cluster = "";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_countLifetime = TimeSpan.FromSeconds(10);

    // After this long without a retry, a failure says nothing about the present.
    private static readonly TimeSpan s_outageLifetime = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, (int Count, long At)> _counts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Outage> _outages = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private IConsumer<byte[]?, byte[]?>? _consumer;
    private IAdminClient? _admin;
    private int _calls;
    private bool _isDisposed;

    /// <summary>A topic's partition count, as it was at most ten seconds ago.</summary>
    /// <exception cref="EventHubException">It does not exist, or the cluster cannot be reached.</exception>
    public async Task<int> CountPartitionsAsync(string topic, CancellationToken cancellationToken)
    {
        ThrowIfUnreachable(topic);
        if (_counts.TryGetValue(topic, out var known) && Stopwatch.GetElapsedTime(known.At) < s_countLifetime)
            return known.Count;
        var count = await AskAsync(Cluster, topic, () => CountPartitions(topic)).WaitAsync(cancellationToken);
        _counts[topic] = (count, Stopwatch.GetTimestamp());
        return count;
    }

    /// <summary>A partition's offsets. They end before the first open transaction.</summary>
    public async Task<LogRange> RangeAsync(string topic, int partition, CancellationToken cancellationToken)
    {
        await CountPartitionsAsync(topic, cancellationToken);
        var offsets = await AskAsync(topic, topic, () => _consumer!.QueryWatermarkOffsets(new TopicPartition(topic, partition), s_timeout))
            .WaitAsync(cancellationToken);
        return new LogRange(offsets.Low.Value, offsets.High.Value - 1, default);
    }

    /// <summary>The first offset with a timestamp at or after a time; the end of the partition where there is none.</summary>
    public async Task<long> FirstSinceAsync(string topic, int partition, DateTimeOffset time, CancellationToken cancellationToken)
    {
        // The end first: a record that is written between the two questions must not be skipped.
        var end = (await RangeAsync(topic, partition, cancellationToken)).Last + 1;
        var timestamp = new Timestamp(Math.Max(0, time.ToUnixTimeMilliseconds()), TimestampType.CreateTime);
        var found = await AskAsync(topic, topic, () =>
            _consumer!.OffsetsForTimes([new TopicPartitionTimestamp(topic, partition, timestamp)], s_timeout))
            .WaitAsync(cancellationToken);
        return found[0].Offset.IsSpecial ? end : Math.Min(found[0].Offset.Value, end);
    }

    /// <summary>Closes the clients, once the calls that are waiting for an answer have ended.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            CloseIfUnused();
        }
    }

    private int CountPartitions(string topic)
    {
        var found = _admin!.GetMetadata(topic, s_timeout).Topics[0];
        return found.Error.IsError ? throw new KafkaException(found.Error) : found.Partitions.Count;
    }

    private void ThrowIfUnreachable(string topic)
    {
        lock (_gate)
        {
            if (((string[])[Cluster, topic]).Select(_outages.GetValueOrDefault)
                .FirstOrDefault(one => one is not null && Stopwatch.GetElapsedTime(one.At) <= s_outageLifetime) is not { } outage)
                return;
            outage.Retrying ??= outage.Retry().ContinueWith(retry => retry.Exception, TaskScheduler.Default);
            throw new EventHubException(outage.Message);
        }
    }

    // The client's calls block, so each gets a thread outside the pool. Any broker answers for metadata, so a failure of that is the
    // cluster's; offsets need a partition's leader, so a failure of those is the topic's.
    private Task<T> AskAsync<T>(string scope, string topic, Func<T> ask) => Task.Factory.StartNew(
        () => Ask(scope, topic, ask), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private T Ask<T>(string scope, string topic, Func<T> ask)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _consumer ??= clients.Consumer();
            _admin ??= new DependentAdminClientBuilder(_consumer.Handle).Build();
            _calls++;
        }

        string? outage = null;
        try
        {
            return ask();
        }
        catch (KafkaException e)
        {
            ServeCallbacks();
            _counts.TryRemove(topic, out _);
            var failure = clients.Failure(topic, e.Error);
            outage = KafkaClients.IsUnreachable(e.Error) ? failure.Message : null;
            throw failure;
        }
        finally
        {
            ServeCallbacks();
            lock (_gate)
            {
                if (outage is null)
                    _outages.Remove(scope);
                else
                    _outages[scope] = new Outage(outage, Stopwatch.GetTimestamp(), () => AskAsync(scope, topic, ask));
                _calls--;
                CloseIfUnused();
            }
        }
    }

    // Errors and log lines wait in the consumer's queue until it is polled.
    private void ServeCallbacks()
    {
        try
        {
            _consumer!.Consume(0);
        }
        catch (KafkaException)
        {
            // It has no partitions, so this is about its group, which it does not use.
        }
    }

    private void CloseIfUnused()
    {
        if (!_isDisposed || _calls > 0)
            return;
        _admin?.Dispose();
        _consumer?.Dispose();
        (_admin, _consumer) = (null, null);
    }

    private sealed record Outage(string Message, long At, Func<Task> Retry)
    {
        public Task? Retrying { get; set; }
    }
}
