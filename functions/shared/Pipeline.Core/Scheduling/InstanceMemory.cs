using System.Runtime.CompilerServices;

namespace Pipeline;

/// <summary>Something that holds memory between requests and tasks: a cache, or the state of streams.</summary>
internal interface IMemoryHolder
{
    /// <summary>What it holds now. Reading this must not wait for a lock.</summary>
    long Bytes { get; }

    /// <summary>Frees what it can rebuild.</summary>
    void Shrink();
}

/// <summary>
/// The memory budget of an instance. Tasks, queries and uploads lease a part of it while they run, and <see cref="IMemoryHolder"/>s count
/// with what they hold. Work that does not fit waits in order of arrival; work that is alone always runs.
/// </summary>
/// <param name="processBytes">The memory that the process may use.</param>
internal sealed class InstanceMemory(long processBytes)
{
    /// <summary>The step in which leases shrink, so that sessions find pooled databases with their limit.</summary>
    public const long Unit = 128 << 20;

    // Code, the managed heap and idle databases.
    private const long RuntimeBytes = 256 << 20;

    private readonly Lock _gate = new();
    private readonly ConditionalWeakTable<IMemoryHolder, object?> _holders = [];
    private readonly LinkedList<Request> _waiting = [];
    private long _leased;

    /// <summary>That of this process.</summary>
    public static InstanceMemory Shared { get; } = new(Resources.OfMachine.Memory);

    /// <summary>The memory that the process may use: the instance's, less the share of the Functions host.</summary>
    public long ProcessBytes { get; set; } = processBytes;

    /// <summary>The budget.</summary>
    public long Capacity => Math.Max(Unit, ProcessBytes - RuntimeBytes);

    /// <summary>What running work has leased.</summary>
    public long Leased => Interlocked.Read(ref _leased);

    /// <summary>The largest lease.</summary>
    public long MaxLease => ShareOf(Capacity);

    private long Free => Capacity - Leased - _holders.Sum(holder => holder.Key.Bytes);

    /// <summary>Counts a holder for as long as it lives.</summary>
    public T Track<T>(T holder) where T : IMemoryHolder
    {
        _holders.AddOrUpdate(holder, null);
        return holder;
    }

    /// <summary>Leases up to <paramref name="wanted"/> bytes, once <paramref name="min"/> are free or no other work runs.</summary>
    public async Task<Lease> LeaseAsync(long wanted, long min, CancellationToken ct)
    {
        min = Math.Min(Math.Min(min, wanted), MaxLease);
        var request = new Request(wanted, min, new(TaskCreationOptions.RunContinuationsAsynchronously));
        if (Free < request.Min)
        {
            foreach (var (holder, _) in _holders) holder.Shrink();
        }

        Update(() => _waiting.AddLast(request));
        await using var cancellation = ct.Register(() => Update(() =>
        {
            if (_waiting.Remove(request)) request.Granted.SetCanceled(ct);
        }));
        return await request.Granted.Task;
    }

    // A quarter stays free for small work, and for what DuckDB does not count.
    private static long ShareOf(long free) => Math.Max(Unit, free / 4 * 3 / Unit * Unit);

    private void Update(Action change)
    {
        lock (_gate)
        {
            change();
            while (_waiting.First?.Value is { } next && Free is var free && (free >= next.Min || _leased == 0))
            {
                var bytes = Math.Min(next.Wanted, free >= next.Min ? Math.Clamp(ShareOf(free), next.Min, free) : ShareOf(free));
                _waiting.RemoveFirst();
                _leased += bytes;
                next.Granted.SetResult(new Lease(this, bytes));
            }
        }
    }

    /// <summary>Memory that its owner may use until it is disposed.</summary>
    internal sealed class Lease(InstanceMemory memory, long bytes) : IDisposable
    {
        private bool _isReturned;

        public long Bytes => bytes;

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isReturned, true)) memory.Update(() => memory._leased -= bytes);
        }
    }

    private sealed record Request(long Wanted, long Min, TaskCompletionSource<Lease> Granted);
}
