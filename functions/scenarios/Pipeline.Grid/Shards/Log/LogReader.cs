using Pipeline.Grid.State;

namespace Pipeline.Grid.Log;

/// <summary>Holds the state that a log makes. One thread at a time may call a reader.</summary>
/// <remarks>After a pause of some minutes it may be behind the oldest commit that is kept, so it then begins with the snapshots.</remarks>
internal class LogReader(CommitLog log, TimeProvider time)
{
    private const int MaxReadAhead = 16;

    private static readonly TimeSpan s_freshFor = TimeSpan.FromMinutes(2);

    private long _looked;
    private bool _opened;

    public GridState State { get; private set; } = new();

    /// <summary>The number of the last commit that is in the state.</summary>
    public long Number { get; protected set; }

    protected CommitLog Log => log;

    protected TimeProvider Time => time;

    /// <summary>The number of the newest snapshot that it knows of.</summary>
    protected long NewestSnapshot { get; set; }

    /// <summary>Whether the log still has all commits after <see cref="Number"/>.</summary>
    protected bool IsFresh => _opened && time.GetElapsedTime(_looked) <= s_freshFor;

    /// <summary>Reads what others have committed.</summary>
    public async Task CatchUpAsync(CancellationToken cancellationToken)
    {
        if (!IsFresh)
            await OpenAsync(cancellationToken);
        while (log.FindRecent(Number + 1) is { } known)
            Apply(known);
        // One by one, it would read no faster than another instance writes. Most often it lacks one commit, which takes two reads.
        for (var start = Number; ;)
        {
            var window = (int)Math.Clamp(Number - start, 1, MaxReadAhead);
            var looked = time.GetTimestamp();
            var commits = await Task.WhenAll(Enumerable.Range(1, window).Select(n => log.ReadAsync(Number + n, cancellationToken)));
            foreach (var commit in commits.TakeWhile(commit => commit is not null))
                Apply(commit!);
            _looked = looked;
            if (commits.Contains(null))
                return;
        }
    }

    /// <summary>Notes that the state had all commits at a time.</summary>
    protected void WasCurrentAt(long timestamp) => _looked = timestamp;

    /// <summary>Makes the next read begin with the snapshots.</summary>
    protected void Invalidate() => _opened = false;

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        var looked = time.GetTimestamp();
        var newest = await log.NewestSnapshotAsync(cancellationToken);
        if (newest > Number && await log.ReadSnapshotAsync(cancellationToken) is var (number, state) && number > Number)
            (Number, State) = (number, state);
        NewestSnapshot = Math.Max(NewestSnapshot, newest);
        (_opened, _looked) = (true, looked);
    }

    private void Apply(Commit commit)
    {
        foreach (var happened in commit.Events)
            State.Apply(happened);
        log.Remember(++Number, commit);
    }
}
