using System.Collections.Concurrent;

namespace Pipeline.Streams;

/// <summary>
/// Tells the subscribers of an app on Azure when to ask again. All subscribers come in the same second, shortly after the views have
/// published, so they share one billed interval of an instance and one read of each view.
/// </summary>
internal sealed class SubscriberPace(StreamOptions options, TimeProvider time)
{
    // A view that has not changed for so long is asked for less often.
    private const int PeriodsAtRest = 3;

    // Requests follow each other, because an instance takes only a few at once.
    private const int Turns = 100;

    private static readonly TimeSpan s_spread = TimeSpan.FromSeconds(0.8);
    private static readonly TimeSpan s_cycle = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan s_shortest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_rest = TimeSpan.FromMinutes(2);

    // From the end of a cycle, or the start of a round, until the views have published.
    private static readonly TimeSpan s_publishing = TimeSpan.FromSeconds(3);

    // When a request that was willing to wait last got no news, by its view and its cursor.
    private readonly ConcurrentDictionary<(string View, string Cursor), long> _withoutNews = new();
    private uint _answers;

    /// <summary>Whether a request for these changes has just been told to wait. Subscribers of version 1.5 ask again at once.</summary>
    public bool IsRepeated(string view, string cursor) => _withoutNews.TryGetValue((view, cursor), out var at) && IsRecent(at);

    /// <summary>Notes that a request has been told to wait.</summary>
    public void NoteAnswer(string view, string cursor)
    {
        foreach (var old in _withoutNews.Where(answer => !IsRecent(answer.Value))) _withoutNews.TryRemove(old);
        _withoutNews[(view, cursor)] = time.GetTimestamp();
    }

    public TimeSpan NextWait(ViewHead head, bool hasChanges)
    {
        var (now, period) = (time.GetUtcNow(), options.InRounds ? StreamTimer.RoundInterval : s_cycle);
        if (head.Stream?.Spec.Latency is { } latency) period = latency > s_shortest ? latency : s_shortest;
        else if (!hasChanges && now - head.Table.CommittedAt >= s_rest) period *= PeriodsAtRest;
        var turn = s_spread * (Interlocked.Increment(ref _answers) % Turns) / Turns;
        return period - TimeSpan.FromTicks((now - s_publishing).UtcTicks % period.Ticks) + turn;
    }

    private bool IsRecent(long timestamp) => time.GetElapsedTime(timestamp) < s_shortest;
}
