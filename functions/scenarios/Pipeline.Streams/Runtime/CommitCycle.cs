using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Streams;

/// <summary>
/// Paces an input partition of a stream that writes only to datasets. Their rows are due within the commit interval, so a steady, small
/// flow is buffered and committed once in each cycle. After a crash, the buffered events are read from the log again.
/// </summary>
/// <remarks>
/// Cycles follow the wall clock, so all partitions of a stream commit together, on whichever instances. The shuffle then commits once for
/// all of their messages (<see cref="HeldMessages"/>), and the sinks take its output at once. The first commits after a quiet time are not
/// delayed.
/// </remarks>
internal sealed class CommitCycle(PartitionSession session, TimeSpan length, TimeSpan offset, TimeProvider time)
{
    /// <summary>So many events are worth a commit of their own.</summary>
    public const int MaxBufferedEvents = 5_000;

    // A flow is steady after so many commits without a quiet time, or after fewer that span a cycle.
    private const int BurstCommits = 20;
    private const int SlowBurstCommits = 4;

    // What the shuffle and the sinks have of the commit interval.
    private static readonly TimeSpan s_reserve = TimeSpan.FromSeconds(2);

    private DateTimeOffset _busySince;
    private DateTimeOffset _arrivedAt;
    private DateTimeOffset _committedAt;
    private int _commits;

    /// <summary>How long a cycle is. The cycles of a followed view end at <see cref="Barriers"/>.</summary>
    public TimeSpan Length => session.Pace.IsFollowed ? Barriers.AtMost(length) : length;

    /// <summary>Whether a cycle has ended since the last commit.</summary>
    public bool HasEnded => NumberAt(time.GetUtcNow()) != NumberAt(_committedAt);

    /// <summary>The cycle of a stream; null if its output cannot wait, or its partitions would be taken for idle meanwhile.</summary>
    public static CommitCycle? Of(PartitionSession session, WorkerServices services)
    {
        var (stream, length) = (session.Stream, services.Datasets.Interval - s_reserve);
        if (!stream.Compiled.WritesOnlyDatasets || length < s_reserve || stream.Spec.Watermark.Idle < 2 * length)
            return null;
        // Streams take turns, unless each of the shuffle's active seconds is billed.
        var offset = services.Gate.IsOnDemand ? TimeSpan.Zero
            : length * (SHA256.HashData(Encoding.UTF8.GetBytes(stream.Name))[0] / 256.0);
        return new CommitCycle(session, length, offset, services.Time);
    }

    /// <summary>Whether so many uncommitted events wait for the end of the cycle.</summary>
    public bool Buffers(long events) => !session.Pace.IsUrgent && events < MaxBufferedEvents
        && (_commits >= BurstCommits || (_commits >= SlowBurstCommits && _committedAt - _busySince >= length));

    /// <summary>Notes that events have arrived.</summary>
    public void Arrived()
    {
        var now = time.GetUtcNow();
        if (now - _arrivedAt >= 2 * length)
            (_busySince, _commits) = (now, 0);
        _arrivedAt = now;
    }

    /// <summary>Notes a commit.</summary>
    public void Committed() => (_committedAt, _commits) = (time.GetUtcNow(), Math.Min(_commits + 1, BurstCommits));

    private long NumberAt(DateTimeOffset moment) =>
        session.Pace.IsFollowed ? Barriers.Last(Micros.Of(moment), Length) : (moment.UtcTicks + offset.Ticks) / length.Ticks;
}
