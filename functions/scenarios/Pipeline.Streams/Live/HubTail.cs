
namespace Pipeline.Streams;

/// <summary>Follows the end of a hub's log.</summary>
internal sealed class HubTail(IPartitionLog log, TimeProvider time)
{
    /// <summary>What came so long ago still shows what is going on.</summary>
    private static readonly TimeSpan s_lately = TimeSpan.FromMinutes(1);

    /// <summary>A request may not last for ever: who asked asks again.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    /// <summary>For each partition, the first event of the last minute; where there are many, the first of the latest.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="most">How many events at most are still to be read, all partitions together.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<long[]> BeginAsync(string hub, int most, CancellationToken cancellationToken)
    {
        var since = time.GetUtcNow() - s_lately;
        var partitions = await log.CountPartitionsAsync(hub, cancellationToken);
        return await Task.WhenAll(Enumerable.Range(0, partitions).Select(async partition =>
        {
            var first = await log.FirstSinceAsync(hub, partition, since, cancellationToken);
            var range = await log.RangeAsync(hub, partition, cancellationToken);
            return Math.Max(first, range.Last + 1 - Share(most, partitions));
        }));
    }

    /// <summary>The latest events of each partition, however old they are.</summary>
    public async Task<IReadOnlyList<StreamEvent>> ReadLatestAsync(string hub, int max, CancellationToken cancellationToken)
    {
        var partitions = await log.CountPartitionsAsync(hub, cancellationToken);
        var first = await Task.WhenAll(Enumerable.Range(0, partitions)
            .Select(async partition => (await log.RangeAsync(hub, partition, cancellationToken)).Last + 1 - Share(max, partitions)));
        return await ReadAsync(hub, first, max, waits: false, cancellationToken);
    }

    /// <summary>Reads what has come.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="next">For each partition the first event that is wanted; moved behind those that are given.</param>
    /// <param name="most">How many at most.</param>
    /// <param name="waits">Whether to wait where there is nothing, though not for ever.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The events in the order in which the hub took them; none if none came.</returns>
    public async Task<IReadOnlyList<StreamEvent>> ReadAsync(string hub, long[] next, int most, bool waits, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(s_interval, time, cancellationToken))
        {
            var events = await Task.WhenAll(Enumerable.Range(0, next.Length)
                .Select(partition => ReadAsync(hub, partition, next, Share(most, next.Length), cancellationToken)));
            if (!waits || Array.Exists(events, e => e.Count > 0) || time.GetElapsedTime(began) >= s_patience)
                return [.. events.SelectMany(e => e).OrderBy(e => e.Enqueued)];
        }
    }

    private async Task<List<StreamEvent>> ReadAsync(string hub, int partition, long[] next, int most, CancellationToken cancellationToken)
    {
        var range = await log.RangeAsync(hub, partition, cancellationToken);
        // A hub that was made again counts from the beginning; one that forgets has lost the first ones.
        var first = next[partition] > range.Last + 1 ? range.First : Math.Max(next[partition], range.First);
        var events = new List<StreamEvent>();
        if (range.Last < first) return events;
        // Not behind the last event: a Kafka topic may have none among these offsets.
        next[partition] = Math.Min(range.Last + 1, first + most);
        await foreach (var some in log.ReadAsync(hub, partition, first, next[partition] - 1, cancellationToken)) events.AddRange(some);
        return events;
    }

    private static int Share(int most, int partitions) => Math.Max(1, most / partitions);
}
