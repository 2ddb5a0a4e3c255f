using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// Records a sender's posts to a hub twice for each hour of the clock: the first post before it is sent, and the sum of all at the end
/// of the hour or of the process. A crash loses a sum, but not that the sender has posted in that hour.
/// </summary>
internal sealed class PostSums(AuditLog audit, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan s_period = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<Period, Task> _firstRecords = [];
    private readonly Dictionary<Period, Sum> _sums = [];
    private ITimer? _timer;

    /// <summary>Records a post, unless it is not the first of its sender, hub and hour.</summary>
    /// <returns>What counts the post once its events are sent.</returns>
    public async Task<AuditTally> BeginAsync(AuditEntry post, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var period = new Period(post.Who, post.Subjects[0].ToLowerInvariant(), now.AddTicks(-(now.UtcTicks % s_period.Ticks)));
        Task? first;
        lock (_gate)
        {
            if (!_firstRecords.TryGetValue(period, out first) || first.IsFaulted)
                _firstRecords[period] = first = audit.AppendAsync(post with { Subjects = [period.Hub] }, CancellationToken.None);
            _timer ??= StartTimer();
        }

        await first.WaitAsync(ct);
        return new AuditTally(events => Add(period, new Sum(1, events)));
    }

    /// <summary>Records the sums of the hours that have ended by a time.</summary>
    public Task CloseAsync(DateTimeOffset now)
    {
        List<KeyValuePair<Period, Sum>> ended;
        lock (_gate)
        {
            ended = [.. _sums.Where(sum => sum.Key.End <= now)];
            foreach (var (period, _) in ended) _sums.Remove(period);
            foreach (var period in _firstRecords.Keys.Where(period => period.End <= now).ToList()) _firstRecords.Remove(period);
        }

        return Task.WhenAll(ended.Select(sum => RecordAsync(sum.Key, sum.Value)));
    }

    public void Dispose()
    {
        lock (_gate) _timer?.Dispose();
        Task.Run(async () => await CloseAsync(DateTimeOffset.MaxValue).WaitAsync(s_closeTimeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)).GetAwaiter().GetResult();
    }

    private void Add(Period period, Sum more)
    {
        lock (_gate)
        {
            var sum = _sums.GetValueOrDefault(period);
            _sums[period] = new Sum(sum.Posts + more.Posts, sum.Events + more.Events);
        }
    }

    // The app's own timers may run on another instance. This one must not keep the request that starts it, nor act as its user.
    private ITimer StartTimer()
    {
        using var flow = ExecutionContext.SuppressFlow();
        return time.CreateTimer(state => _ = CloseAsync(time.GetUtcNow()), null, s_checkInterval, s_checkInterval);
    }

    private async Task RecordAsync(Period period, Sum sum)
    {
        var detail = string.Create(
            CultureInfo.InvariantCulture, $"posts: {sum.Posts}, events: {sum.Events}, in the hour from {period.Start.UtcDateTime:u}");
        try
        {
            await audit.AppendAsync(new AuditEntry(period.Who, "", AuditedAttribute.Post, true, null, [period.Hub], detail), default);
        }
        catch (Exception e) when (e is StorageException or IOException)
        {
            // The next check tries again.
            Add(period, sum);
        }
    }

    private readonly record struct Sum(long Posts, long Events);

    private sealed record Period(string Who, string Hub, DateTimeOffset Start)
    {
        public DateTimeOffset End => Start + s_period;
    }
}
