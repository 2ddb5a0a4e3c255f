using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Journaling;

/// <summary>A write-ahead log that only one instance appends to, so that no call writes the shard's log.</summary>
/// <remarks>
/// <list type="number">
/// <item>A call is decided on the <see cref="JournalView"/>, and acknowledged once the journal's file has its entries.</item>
/// <item>The instance sends only results of units that it has leased, so no two journals send the same one.</item>
/// <item>In the background, a commit merges the entries into the log. Any instance may merge them too.</item>
/// <item>The file exists only while it has entries or leases. If the instance dies, another seals it, which ends its leases.</item>
/// </list>
/// </remarks>
internal sealed class Journal
{
    private readonly GridShard _shard;
    private readonly LogFollower _log;
    private readonly TimeProvider _time;
    private readonly Coalescer _writes;
    private readonly Coalescer _refreshes;
    private volatile JournalWriter _file;
    private volatile Refresh? _refreshed;
    private long _durableEntries;
    private long _durableRevision;

    public Journal(GridShard shard, LogFollower log, TimeProvider time, CancellationToken stopping)
    {
        (_shard, _log, _time, Stopping) = (shard, log, time, stopping);
        (View, _file) = (new JournalView(time), new JournalWriter(shard.Journals));
        (_writes, _refreshes) = (new(WriteAsync), new(ReadLogAsync));
    }

    /// <summary>The name of its file, which stays while it has entries or leases.</summary>
    public string Id => _file.Id;

    public JournalView View { get; }

    public JournalStore Store => _shard.Journals;

    public CancellationToken Stopping { get; }

    /// <summary>Whether it has nothing to merge, release or delete.</summary>
    public bool IsAtRest => View.IsEmpty && !_file.MayExist;

    /// <summary>Whether this instance has seen work in the log that the view lacks.</summary>
    public bool LacksWork => _shard.WorkArrivals != _refreshed?.WorkArrivals;

    /// <summary>Whether the view may lack commits from longer ago than some time.</summary>
    public bool IsOlderThan(TimeSpan age) => _refreshed is not { } last || _time.GetElapsedTime(last.At) >= age;

    /// <summary>Waits until the file has all entries and leases so far.</summary>
    /// <exception cref="JournalClosedException">It is sealed.</exception>
    public Task FlushAsync() => View.Revision > Volatile.Read(ref _durableRevision) ? _writes.RunAsync() : Task.CompletedTask;

    /// <summary>Updates the view with all that was committed before this call.</summary>
    public Task RefreshAsync() => _refreshes.RunAsync();

    /// <summary>Merges the entries into the log, and deletes the file if that leaves it empty. One thread at a time may call it.</summary>
    public async Task MergeAsync()
    {
        // The next holder of a lease knows only the entries that a sealed file has.
        var end = Volatile.Read(ref _durableEntries);
        if (View.EntriesBefore(end) is { Count: > 0 } entries)
        {
            await _shard.ExecuteAsync(t => JournalEntry.Merge(t, entries), Stopping);
            await RefreshAsync();
            View.RemoveEntriesBefore(end);
        }

        if (View.IsEmpty && _file.MayExist) await _writes.RunAsync();
    }

    private async Task WriteAsync()
    {
        var (content, end, revision) = View.ToFile();
        try
        {
            if (content.IsEmpty) await DeleteFileAsync();
            else if (revision > _durableRevision) await _file.WriteAsync(content, Stopping);
        }
        catch (JournalClosedException)
        {
            View.Close();
            throw;
        }

        Volatile.Write(ref _durableEntries, end);
        Volatile.Write(ref _durableRevision, revision);
    }

    // The request may arrive late, so the name is never used again.
    private async Task DeleteFileAsync()
    {
        if (_file is not { MayExist: true } file) return;
        _file = new JournalWriter(Store);
        await Store.DeleteAsync(file.Id, Stopping);
    }

    private async Task ReadLogAsync()
    {
        var refresh = new Refresh(_time.GetTimestamp(), _shard.WorkArrivals);
        await _log.ReadAsync(View.Rebase, Stopping);
        _refreshed = refresh;
    }

    private sealed record Refresh(long At, long WorkArrivals);
}
