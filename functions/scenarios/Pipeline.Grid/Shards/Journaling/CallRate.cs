namespace Pipeline.Grid.Journaling;

/// <summary>Whether an instance gets so many calls that it pays to lease units ahead, and to merge its journal only now and then.</summary>
internal sealed class CallRate(TimeProvider time)
{
    /// <summary>It becomes busy when so many calls come within the first time below, and quiet when they take the second.</summary>
    public const int BusyCalls = 16;

    private static readonly TimeSpan s_busyWithin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_quietAfter = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_heavyWithin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_shortInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longInterval = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private readonly Queue<long> _arrivals = new();
    private bool _wasBusy;

    public bool IsBusy
    {
        get { lock (_gate) return _wasBusy && CallsCameWithin(s_quietAfter); }
    }

    /// <summary>The time between two merges. Each takes several requests, so a busy instance with few calls merges less often.</summary>
    public TimeSpan Interval
    {
        get { lock (_gate) return IsBusy && !CallsCameWithin(s_heavyWithin) ? s_longInterval : s_shortInterval; }
    }

    public void Count()
    {
        lock (_gate)
        {
            if (_arrivals.Count == BusyCalls) _arrivals.Dequeue();
            _arrivals.Enqueue(time.GetTimestamp());
            _wasBusy = CallsCameWithin(_wasBusy ? s_quietAfter : s_busyWithin);
        }
    }

    private bool CallsCameWithin(TimeSpan period) => _arrivals.Count == BusyCalls && time.GetElapsedTime(_arrivals.Peek()) < period;
}
