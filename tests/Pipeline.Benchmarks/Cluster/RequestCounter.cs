namespace Pipeline.Benchmarks.Cluster;

/// <summary>Storage requests by purpose.</summary>
/// <param name="Data">The app's own blobs: data, messages, checkpoints, state.</param>
/// <param name="Hub">The task hub's queue messages, history and status.</param>
/// <param name="Background">Queue polls, leases, heartbeats, trigger listings and status polls, which grow with time.</param>
internal readonly record struct Requests(double Data, double Hub, double Background)
{
    public double Total => Data + Hub + Background;

    public static Requests operator -(Requests a, Requests b) => new(a.Data - b.Data, a.Hub - b.Hub, a.Background - b.Background);

    public static Requests operator +(Requests a, Requests b) => new(a.Data + b.Data, a.Hub + b.Hub, a.Background + b.Background);

    public static Requests operator /(Requests a, double by) => new(a.Data / by, a.Hub / by, a.Background / by);
}

/// <summary>Counts the requests that pass a proxy.</summary>
internal sealed class RequestCounter
{
    private readonly Lock _gate = new();
    private Requests _total;

    public Requests Total
    {
        get
        {
            lock (_gate) return _total;
        }
    }

    /// <summary>How many commits stream partitions have written.</summary>
    public int StreamCommits { get; private set; }

    /// <param name="service">0 blobs, 1 queues, 2 tables.</param>
    /// <param name="line">The request's first line.</param>
    public void Add(int service, string line)
    {
        line = Uri.UnescapeDataString(line);
        var isRead = line.StartsWith("GET ", StringComparison.Ordinal);
        var isBackground = service switch
        {
            0 => line.Contains("-cluster") || line.Contains("/ownership") || IsPoll(line),
            1 => isRead,
            _ => line.Contains("Partitions") || (isRead && line.Contains("Instances")),
        };
        lock (_gate)
        {
            _total += isBackground ? new Requests(0, 0, 1) : service == 0 ? new Requests(1, 0, 0) : new Requests(0, 1, 0);
            if (line.StartsWith("PUT /pipeline/stream-state/", StringComparison.Ordinal) && line.Contains("/state."))
                StreamCommits++;
        }
    }

    // Blob triggers list their containers, and stream owners list definitions and leases.
    private static bool IsPoll(string line) => line.Contains("comp=list")
        && (line.Contains("prefix=inbox") || line.Contains("prefix=uploads") || line.Contains("/stream")
            || (line.Contains("/datasets?") && !line.Contains("/_delta_log")));
}
