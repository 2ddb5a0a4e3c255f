namespace Pipeline.Streams;

/// <summary>Reads a hub's log beside its trigger: what a new, resumed or replayed stream has missed, and how far the log goes.</summary>
internal interface IPartitionLog
{
    /// <summary>How many partitions a hub has.</summary>
    Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken);

    /// <summary>How far a partition's log goes.</summary>
    Task<LogRange> RangeAsync(string hub, int partition, CancellationToken cancellationToken);

    /// <summary>When a hub was created; null where that is not known.</summary>
    Task<DateTimeOffset?> CreatedAtAsync(string hub, CancellationToken cancellationToken) => Task.FromResult<DateTimeOffset?>(null);

    /// <summary>What the hub has said of a partition within the last seconds, to any stream; null where asking it costs nothing.</summary>
    Task<RecentLog?> RecentAsync(string hub, int partition, CancellationToken cancellationToken) => Task.FromResult<RecentLog?>(null);

    /// <summary>The first event that the hub took at a time or later; one more than the last event where there is none.</summary>
    Task<long> FirstSinceAsync(string hub, int partition, DateTimeOffset time, CancellationToken cancellationToken);

    /// <summary>Events in order, in batches, up to and with <paramref name="last"/>, which must be there.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="first">The first sequence number that is wanted.</param>
    /// <param name="last">The last one.</param>
    /// <param name="cancellationToken">Stops reading.</param>
    IAsyncEnumerable<IReadOnlyList<StreamEvent>> ReadAsync(string hub, int partition, long first, long last, CancellationToken cancellationToken);

    /// <summary>Like <see cref="ReadAsync"/>, for a backlog: batches are large, and valid only until the next one is requested.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="first">The first sequence number.</param>
    /// <param name="last">The last one.</param>
    /// <param name="withProperties">Whether the caller reads the events' properties.</param>
    /// <param name="cancellationToken">Stops reading.</param>
    IAsyncEnumerable<IReadOnlyList<StreamEvent>> ScanAsync(
        string hub, int partition, long first, long last, bool withProperties, CancellationToken cancellationToken) =>
        ReadAsync(hub, partition, first, last, cancellationToken);
}

/// <summary>How far a partition's log goes.</summary>
/// <param name="First">The first event that is still there.</param>
/// <param name="Last">The last one; one less than the first where the log is empty.</param>
/// <param name="LastEnqueued">When the hub took the last one.</param>
internal readonly record struct LogRange(long First, long Last, DateTimeOffset LastEnqueued);
