using System.Collections.Concurrent;

namespace Pipeline.Tests.Streams.Billing;

/// <summary>What Azure bills.</summary>
internal enum Item
{
    /// <summary>Seconds of an instance of 2 GB.</summary>
    Seconds,
    Executions,

    /// <summary>Writes and listings.</summary>
    Writes,
    Reads,
    HubEvents,
    LogBytes,
}

/// <summary>Counts what a simulated app is billed for, by who has caused it.</summary>
internal sealed class Meter
{
    private const double SecondsPerMonth = 730 * 3_600;

    private readonly ConcurrentDictionary<(Item Item, string Cause), double> _counts = new();

    /// <summary>The requests of instances that had no invocation.</summary>
    public ConcurrentQueue<string> Outside { get; } = new();

    public void Add(Item item, string cause, double count = 1) => _counts.AddOrUpdate((item, cause), count, (_, sum) => sum + count);

    public double Sum(Item item, string cause = "") =>
        _counts.Where(one => one.Key.Item == item && one.Key.Cause.Contains(cause, StringComparison.Ordinal)).Sum(one => one.Value);

    public void Reset() => _counts.Clear();

    public Meter Copy()
    {
        var copy = new Meter();
        foreach (var ((item, cause), count) in _counts) copy.Add(item, cause, count);
        foreach (var request in Outside) copy.Outside.Enqueue(request);
        return copy;
    }

    /// <summary>The dollars of a month at the rate of what was counted in some time, at the guide's prices.</summary>
    public double Monthly(TimeSpan time) =>
        Enum.GetValues<Item>().Sum(item => Sum(item) * PriceOf(item)) * SecondsPerMonth / time.TotalSeconds;

    /// <summary>The counts of an hour, and their dollars a month.</summary>
    public IEnumerable<string> Describe(TimeSpan time) =>
        from one in _counts
        let dollars = one.Value * PriceOf(one.Key.Item) * SecondsPerMonth / time.TotalSeconds
        where dollars >= 0.2
        orderby dollars descending
        select FormattableString.Invariant($"{dollars,8:F2} {one.Value / time.TotalHours,9:F0} {one.Key.Item} {one.Key.Cause}");

    private static double PriceOf(Item item) => item switch
    {
        Item.Seconds => 2 * 0.000026,
        Item.Executions => 0.40 / 1e6,
        Item.Writes => 0.05 / 1e4,
        Item.Reads => 0.004 / 1e4,
        Item.HubEvents => 0.028 / 1e6,
        _ => 2.30 / 1e9,
    };
}
