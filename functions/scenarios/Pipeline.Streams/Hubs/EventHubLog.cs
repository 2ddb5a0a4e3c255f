using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.CompilerServices;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Streams;

/// <summary>
/// Reads hubs' logs: directly where this process hosts them, and otherwise over AMQP, in a consumer group of its own, so that it never
/// takes a partition from the triggers.
/// </summary>
internal sealed class EventHubLog(IConfiguration configuration, HubSlots slots, TimeProvider time, ILocalHubs? local = null)
    : IPartitionLog, ILogFollower, IAsyncDisposable
{
    // The hub admits five readers of a partition in a group, across all instances. One that it rejects waits for a free slot.
    private const int ReadersOfAPartition = 2;

    // The client allocates 5 KB for each message. The fewer are alive at a time, the less the garbage collector has to promote.
    private const int Prefetch = 500;
    private const int BatchEvents = 100;

    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromSeconds(2);

    private readonly EventHubClients _hubs = new(() => EventHubConnectionSettings.Read(configuration, EventHubServices.ConnectionName));
    private readonly ConcurrentDictionary<(string Hub, int Partition), SemaphoreSlim> _readers = new();

    private RecentLogs Recent => LazyInitializer.EnsureInitialized(ref field, () => new RecentLogs(this, time));

    /// <inheritdoc/>
    public async Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken) =>
        local?.Find(hub)?.PartitionCount ?? (await _hubs.PartitionsAsync(hub, cancellationToken)).Length;

    /// <inheritdoc/>
    public async Task<LogRange> RangeAsync(string hub, int partition, CancellationToken cancellationToken)
    {
        if (local?.Find(hub) is { } own)
            return own.Range(partition);
        var log = await _hubs.AskAsync(hub, producer => producer.GetPartitionPropertiesAsync(Id(partition), cancellationToken), cancellationToken);
        // Of a partition without events the hub may say -1 and -1.
        var first = Math.Max(log.BeginningSequenceNumber, 0);
        return new LogRange(first, log.IsEmpty ? first - 1 : log.LastEnqueuedSequenceNumber, log.LastEnqueuedTime);
    }

    /// <inheritdoc/>
    public async Task<DateTimeOffset?> CreatedAtAsync(string hub, CancellationToken cancellationToken) =>
        local?.Find(hub)?.CreatedAt ?? (await _hubs.PropertiesAsync(hub, cancellationToken)).CreatedOn;

    /// <inheritdoc/>
    public async Task<RecentLog?> RecentAsync(string hub, int partition, CancellationToken cancellationToken) =>
        local?.Find(hub) is null ? await Recent.GetAsync(hub, partition, cancellationToken) : null;

    /// <inheritdoc/>
    public async Task<long> FirstSinceAsync(string hub, int partition, DateTimeOffset since, CancellationToken cancellationToken)
    {
        var range = await RangeAsync(hub, partition, cancellationToken);
        if (range.Last < range.First || range.LastEnqueued < since)
            return range.Last + 1;
        // Hubs count enqueued times in milliseconds, and leave out the one that is given.
        await using var receiver = _hubs.Receiver(hub, slots.ReplayGroup, Id(partition), EventPosition.FromEnqueuedTime(since.AddMilliseconds(-1)), prefetch: 1);
        return (await ReceiveAsync(hub, receiver, 1, EventHubClients.Patience, cancellationToken))[0].SequenceNumber;
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<IReadOnlyList<StreamEvent>> ReadAsync(string hub, int partition, long first, long last, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var readers = _readers.GetOrAdd((hub.ToUpperInvariant(), partition), _ => new SemaphoreSlim(ReadersOfAPartition));
        await readers.WaitAsync(cancellationToken);
        try
        {
            await using var receiver = _hubs.Receiver(hub, slots.ReplayGroup, Id(partition), EventPosition.FromSequenceNumber(first), Prefetch);
            for (var next = first; next <= last;)
            {
                var events = await ReceiveAsync(hub, receiver, BatchEvents, TimeSpan.MaxValue, cancellationToken);
                next = events[^1].SequenceNumber + 1;
                yield return next <= last ? events : [.. events.TakeWhile(one => one.SequenceNumber <= last)];
            }
        }
        finally
        {
            readers.Release();
        }
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<IReadOnlyList<StreamEvent>> ScanAsync(
        string hub, int partition, long first, long last, bool withProperties, CancellationToken cancellationToken) =>
        local?.Find(hub) is { } own
            ? own.Scan(partition, first, last).ToAsyncEnumerable()
            : EventBuffer.BatchAsync(ReadAsync(hub, partition, first, last, cancellationToken), withProperties, time);

    /// <summary>Receives a partition in the consumer group of the triggers, which must be disabled.</summary>
    public async IAsyncEnumerable<LogBatch> FollowAsync(
        string hub, int partition, long first, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var group = configuration["PipelineConsumerGroup"] ?? EventHubConsumerClient.DefaultConsumerGroupName;
        // A hub may reject a position beyond its last event.
        var from = first == 0 ? EventPosition.Earliest : EventPosition.FromSequenceNumber(first - 1, isInclusive: false);
        await using var receiver = _hubs.Receiver(hub, group, Id(partition), from, Prefetch);
        while (true)
        {
            if (await PollAsync(hub, receiver, Prefetch, cancellationToken) is [.., var last] events)
                yield return new LogBatch(events, last.SequenceNumber + 1);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _hubs.DisposeAsync();

    private static string Id(int partition) => partition.ToString(CultureInfo.InvariantCulture);

    private async Task<List<StreamEvent>> ReceiveAsync(
        string hub, PartitionReceiver receiver, int maxEvents, TimeSpan slotTimeout, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        for (var backoff = s_firstBackoff; ; backoff = backoff * 2 < s_maxBackoff ? backoff * 2 : s_maxBackoff)
        {
            try
            {
                return await ReceiveAsync(hub, receiver, maxEvents, cancellationToken);
            }
            catch (EventHubException e) when (
                e.InnerException is EventHubsException { Reason: EventHubsException.FailureReason.QuotaExceeded }
                && time.GetElapsedTime(began) < slotTimeout)
            {
                await Task.Delay(backoff, time, cancellationToken);
            }
        }
    }

    private async Task<List<StreamEvent>> ReceiveAsync(string hub, PartitionReceiver receiver, int most, CancellationToken ct) =>
        await PollAsync(hub, receiver, most, ct) is { Count: > 0 } events ? events
            : throw new EventHubException($"Timed out reading event hub '{hub}', although it has events.");

    private async Task<List<StreamEvent>> PollAsync(string hub, PartitionReceiver receiver, int most, CancellationToken cancellationToken)
    {
        var received = await _hubs.GuardAsync(hub, () => receiver.ReceiveBatchAsync(most, EventHubClients.Patience, cancellationToken), cancellationToken);
        return [.. received.Select(data => StreamEventConverter.Read(data.GetRawAmqpMessage()))];
    }
}
