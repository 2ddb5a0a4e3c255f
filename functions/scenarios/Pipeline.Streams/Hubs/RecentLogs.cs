namespace Pipeline.Streams;

/// <summary>A partition's log as it was a moment ago.</summary>
/// <param name="Range">Its events.</param>
/// <param name="CreatedAt">When its hub was created.</param>
internal sealed record RecentLog(LogRange Range, DateTimeOffset CreatedAt);

/// <summary>Shares a hub's responses among the streams of an instance: Event Hubs allows 50 such calls a second.</summary>
internal sealed class RecentLogs(IPartitionLog log, TimeProvider time)
{
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(string Hub, int Partition), Request<LogRange>> _ranges = [];
    private readonly Dictionary<string, Request<DateTimeOffset?>> _created = [];

    /// <summary>A partition's log; null if the hub does not report when it was created.</summary>
    public async Task<RecentLog?> GetAsync(string hub, int partition, CancellationToken ct)
    {
        var name = hub.ToUpperInvariant();
        var range = await Share(_ranges, (name, partition), () => log.RangeAsync(hub, partition, CancellationToken.None)).WaitAsync(ct);
        var created = await Share(_created, name, () => log.CreatedAtAsync(hub, CancellationToken.None)).WaitAsync(ct);
        return created is null ? null : new RecentLog(range, created.Value);
    }

    private Task<T> Share<TKey, T>(Dictionary<TKey, Request<T>> requests, TKey key, Func<Task<T>> send)
        where TKey : notnull
    {
        lock (requests)
        {
            if (!requests.TryGetValue(key, out var last) || (last.Response.IsCompleted && time.GetElapsedTime(last.SentAt) >= s_lifetime))
                requests[key] = last = new Request<T>(time.GetTimestamp(), send());
            return last.Response;
        }
    }

    private sealed record Request<T>(long SentAt, Task<T> Response);
}
