using System.Numerics;
using System.Threading.RateLimiting;

namespace Pipeline.Batch;

/// <summary>Leases <see cref="InstanceMemory"/> to direct queries, and limits their part of it.</summary>
/// <param name="limitBytes">The limit for all of them together; at least <see cref="MaxPerQuery"/>.</param>
/// <param name="time">Measures how long a query waits.</param>
internal sealed class QueryMemory(long limitBytes, TimeProvider time) : IDisposable
{
    /// <summary>The largest reservation.</summary>
    public const long MaxPerQuery = 1L << 30;

    /// <summary>How long a query waits for memory before it becomes a job.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private const long Megabyte = 1 << 20;
    private const long MinPerQuery = 128 * Megabyte;

    // How much larger than its Parquet files a query's working set is assumed to be.
    private const int Expansion = 12;

    // Leaves room for two small queries beside the largest.
    private readonly long _full = Math.Min(MaxPerQuery, limitBytes - (2 * MinPerQuery));

    // Newest first: a query that fits does not queue behind one that does not.
    private readonly ConcurrencyLimiter _megabytes = new(new ConcurrencyLimiterOptions
    {
        PermitLimit = (int)(limitBytes / Megabyte),
        QueueLimit = int.MaxValue,
        QueueProcessingOrder = QueueProcessingOrder.NewestFirst,
    });

    /// <summary>A quarter of the memory that this process may use, and at least 1 GiB.</summary>
    public static long DefaultLimit => Math.Max(MaxPerQuery, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);

    /// <summary>The budget that the reservations come from.</summary>
    public InstanceMemory Instance { get; init; } = InstanceMemory.Shared;

    /// <summary>Whether a query is waiting for memory.</summary>
    public bool HasWaiters => _megabytes.GetStatistics()!.CurrentQueuedCount > 0;

    /// <summary>Reserves a full share if one is free; otherwise waits for as much as the query's input suggests.</summary>
    /// <returns>Null if that did not become available within <see cref="MaxWait"/>.</returns>
    public async Task<Reservation?> TryReserveAsync(long inputBytes, CancellationToken cancellationToken)
    {
        // Few sizes, so that queries find pooled databases with their limit.
        var wanted = (long)BitOperations.RoundUpToPowerOf2((ulong)(Expansion * inputBytes));
        var megabytes = (int)(Math.Clamp(wanted, MinPerQuery, _full) / Megabyte);
        using var timeout = new CancellationTokenSource(MaxWait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            if (_megabytes.AttemptAcquire((int)(_full / Megabyte)) is { IsAcquired: true } free) return await LeaseAsync(_full, free);
            var share = await _megabytes.AcquireAsync(megabytes, either.Token);
            return share.IsAcquired ? await LeaseAsync(megabytes * Megabyte, share) : null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }

        async Task<Reservation> LeaseAsync(long bytes, RateLimitLease share)
        {
            try
            {
                return new Reservation(await Instance.LeaseAsync(bytes, megabytes * Megabyte, either.Token), share);
            }
            catch
            {
                share.Dispose();
                throw;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _megabytes.Dispose();

    /// <summary>Memory that a query may use until this is disposed.</summary>
    internal sealed class Reservation(InstanceMemory.Lease lease, RateLimitLease share) : IDisposable
    {
        /// <summary>The query's memory limit.</summary>
        public long Bytes => lease.Bytes;

        /// <summary>Its part of a limit on temporary files, in proportion to its memory.</summary>
        public long? ShareOf(long? spillLimit) => (long?)(spillLimit * ((double)Bytes / MaxPerQuery));

        /// <inheritdoc/>
        public void Dispose()
        {
            lease.Dispose();
            share.Dispose();
        }
    }
}
