using Microsoft.Extensions.Configuration;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The bytes of an engine's state.</summary>
internal readonly record struct MemoryUse(long InMemory, long Spilled)
{
    public long Total => InMemory + Spilled;

    public static MemoryUse operator +(MemoryUse a, MemoryUse b) => new(a.InMemory + b.InMemory, a.Spilled + b.Spilled);

    public static MemoryUse operator -(MemoryUse a, MemoryUse b) => new(a.InMemory - b.InMemory, a.Spilled - b.Spilled);
}

/// <summary>A stream has stopped, because the streams of its instance exceed their memory budget and it is the largest.</summary>
internal sealed class MemoryBudgetException(string message) : Exception(message), IConflict;

/// <summary>
/// The memory of all streams on an instance. Small states take what they need, and large ones share the rest equally; beyond its share, a
/// state spills. If the states exceed the memory or the disk anyway, the largest stream stops until the others have shrunk.
/// </summary>
/// <param name="memoryBytes">The budget.</param>
/// <param name="spillBytes">How much all of them may spill; null for as much as the disk holds.</param>
internal sealed class MemoryBudget(long memoryBytes, long? spillBytes) : IMemoryHolder
{
    public const string Setting = "PipelineStreamMemory";

    // With less, DuckDB cannot aggregate a large state even by spilling.
    private const long MinLimit = 128 << 20;
    private const long SmallState = 16 << 20;

    // The rest is for the runtime, for events and output on their way, and for queries.
    private const int ShareOfInstance = 3;

    // A stream that would only just fit stays stopped.
    private const double ResumeShare = 0.8;

    private readonly Lock _gate = new();
    private readonly HashSet<Account> _accounts = [];
    private readonly Dictionary<string, Stop> _stops = new(StringComparer.Ordinal);
    private MemoryUse _total;
    private long _smallBytes;
    private int _largeStates;

    public long Bytes => _total.InMemory;

    /// <exception cref="InvalidOperationException">The setting is no size.</exception>
    public static MemoryBudget Read(IConfiguration configuration)
    {
        var bytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / ShareOfInstance;
        if (configuration[Setting] is { Length: > 0 } text && !(ByteSize.TryParse(text, out bytes) && bytes >= MinLimit))
            throw new InvalidOperationException($"The setting {Setting} is '{text}'; it must be a size of at least 128MB.");
        return InstanceMemory.Shared.Track(new MemoryBudget(bytes, SpillLimit.Usual));
    }

    public void Shrink()
    {
        // A state cannot be dropped. It spills at its next tick, if leases have lowered its limit.
    }

    /// <summary>Begins to count a partition.</summary>
    public Account Open(ActiveStream stream)
    {
        var account = new Account(this, stream);
        lock (_gate) _accounts.Add(account);
        return account;
    }

    /// <summary>The memory that an engine may use now. One share more than there are large states is left for transient work.</summary>
    public long Limit()
    {
        var available = Math.Min(memoryBytes, InstanceMemory.Shared.Capacity - InstanceMemory.Shared.Leased);
        lock (_gate) return Math.Max(MinLimit, (available - _smallBytes) / (_largeStates + 1));
    }

    /// <exception cref="MemoryBudgetException">The stream has to stop, or stay stopped.</exception>
    public void EnsureFits(ActiveStream stream)
    {
        lock (_gate)
        {
            if (!Fits(_total)) StopLargest();
            if (!_stops.TryGetValue(stream.Name, out var stop)) return;
            var others = Sum(_accounts.Where(account => account.Stream.Name != stream.Name));
            if (stop.ETag == stream.ETag && stop.Own + others.Total > ResumeShare * stop.All)
            {
                throw new MemoryBudgetException($"The streams on its instance have {ByteSize.Format(stop.All)} of state, which exceeds "
                    + $"their memory of {ByteSize.Format(memoryBytes)} and what they may spill. This one is the largest, with "
                    + $"{ByteSize.Format(stop.Own)}. Give it a state.ttl or fewer keys, or raise {Setting}.");
            }

            _stops.Remove(stream.Name);
        }
    }

    private static MemoryUse Sum(IEnumerable<Account> accounts) =>
        accounts.Aggregate(default(MemoryUse), (sum, account) => sum + account.Use);

    private bool Fits(MemoryUse use) => use.InMemory <= memoryBytes && use.Spilled <= (spillBytes ?? long.MaxValue);

    // Streams that have stopped unload at their next tick, and large states spill down to their shares at theirs.
    private void StopLargest()
    {
        var running = _accounts.Where(account => _stops.GetValueOrDefault(account.Stream.Name)?.ETag != account.Stream.ETag).ToList();
        var (all, limit) = (Sum(running), Limit());
        var excess = running.Sum(account => Math.Max(0, account.Use.InMemory - limit));
        if (Fits(all with { InMemory = all.InMemory - excess })) return;
        var largest = running.GroupBy(account => account.Stream.Name).MaxBy(stream => Sum(stream).Total)!;
        _stops[largest.Key] = new Stop(largest.First().Stream.ETag, Sum(largest).Total, all.Total);
    }

    private void Count(MemoryUse use, int sign)
    {
        _total = sign > 0 ? _total + use : _total - use;
        if (use.Total > SmallState) _largeStates += sign;
        else _smallBytes += sign * use.InMemory;
    }

    /// <summary>One partition's part of the budget.</summary>
    internal sealed class Account(MemoryBudget budget, ActiveStream stream) : IDisposable
    {
        public ActiveStream Stream => stream;

        public MemoryUse Use { get; private set; }

        public void Report(MemoryUse use)
        {
            lock (budget._gate)
            {
                budget.Count(Use, -1);
                budget.Count(Use = use, 1);
            }
        }

        public void Dispose()
        {
            Report(default);
            lock (budget._gate) budget._accounts.Remove(this);
        }
    }

    private sealed record Stop(string ETag, long Own, long All);
}
