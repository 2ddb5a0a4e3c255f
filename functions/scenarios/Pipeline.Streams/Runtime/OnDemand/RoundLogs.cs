using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Pipeline.Streams;

/// <summary>What a partition is given to finish its work.</summary>
/// <param name="Logs">The sources, as far as the round reads them.</param>
internal sealed record RoundInput(RoundLogs Logs)
{
    /// <summary>For the shuffle: the last commits of its senders, where no trigger is expected to deliver their messages.</summary>
    public IReadOnlyDictionary<int, long> Sent { get; init; } = new Dictionary<int, long>();

    /// <summary>For the shuffle: no message that the partition lacks is expected before this sequence number.</summary>
    public long FirstMessage { get; init; }

    /// <summary>Whether a partition that commits something keeps its lease, because the next round is expected to bring more.</summary>
    public bool KeepsActive { get; init; }
}

/// <summary>
/// The logs as one round sees them. All streams read a partition to the same end, so their views can be joined there without a barrier.
/// Streams at one position share a short read.
/// </summary>
internal sealed class RoundLogs(IPartitionLog log)
{
    private const int MaxSharedEvents = 5_000;
    private const int MaxSharedBytes = 4 << 20;

    private readonly ConcurrentDictionary<(string Hub, int Partition), Lazy<Task<LogRange>>> _ranges = new();
    private readonly ConcurrentDictionary<(string Hub, int Partition), Lazy<SharedRead>> _reads = new();

    /// <summary>A partition's log when the round first asked for it.</summary>
    public Task<LogRange> RangeAsync(string hub, int partition, CancellationToken ct) =>
        _ranges.GetOrAdd((hub, partition), _ => new(() => log.RangeAsync(hub, partition, ct))).Value;

    /// <inheritdoc cref="IPartitionLog.ScanAsync"/>
    public async IAsyncEnumerable<IReadOnlyList<StreamEvent>> ScanAsync(
        string hub, int partition, long first, long last, bool withProperties, [EnumeratorCancellation] CancellationToken ct)
    {
        var shared = last - first >= MaxSharedEvents ? null
            : _reads.GetOrAdd((hub, partition), _ => new(() => new(first, last, ReadAsync(hub, partition, first, last, ct)))).Value;
        if ((shared?.First, shared?.Last) == (first, last) && await shared!.Events is { } events)
        {
            yield return events;
            yield break;
        }

        await foreach (var batch in log.ScanAsync(hub, partition, first, last, withProperties, ct)) yield return batch;
    }

    // Null if the events are too large to keep.
    private async Task<List<StreamEvent>?> ReadAsync(string hub, int partition, long first, long last, CancellationToken ct)
    {
        var (events, bytes) = (new List<StreamEvent>(), 0L);
        await foreach (var batch in log.ReadAsync(hub, partition, first, last, ct))
        {
            events.AddRange(batch);
            bytes += batch.Sum(one => (long)one.Body.Length);
            if (bytes > MaxSharedBytes) return null;
        }

        return events;
    }

    private sealed record SharedRead(long First, long Last, Task<List<StreamEvent>?> Events);
}
