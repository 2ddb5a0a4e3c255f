using System.Security.Cryptography;
using Pipeline.Grid.Log;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>A write-ahead log that only one instance appends to, so that its requests do not compete for the shard's log.</summary>
/// <remarks>
/// <list type="number">
/// <item>A call is decided on the <see cref="JournalView"/>, and acknowledged once the journal's file has its entries.</item>
/// <item>The instance sends only results of units that it has leased, so no two journals send the same one.</item>
/// <item>In the background, one commit merges the entries into the log and leases more units. Any instance may merge them too.</item>
/// <item>If the instance dies, another seals the file, merges it, and ends its leases.</item>
/// </list>
/// </remarks>
internal sealed class Journal
{
    // Each write has all pending entries.
    private const long MaxPendingBytes = 1 << 20;

    private readonly GridShard _shard;
    private readonly CancellationToken _stopping;
    private readonly Coalescer _writes;
    private readonly Coalescer _syncs;
    private readonly Coalescer _refreshes;
    private string _etag = "";
    private long _written;
    private long _versions;
    private long _workCame;

    public Journal(GridShard shard, Dispatcher dispatcher, TimeProvider time, CancellationToken stopping)
    {
        (_shard, _stopping) = (shard, stopping);
        (View, Leases) = (new JournalView(Id, time), new LeasePlanner(Id, dispatcher, time));
        (_writes, _syncs, _refreshes) = (new(WriteAsync), new(MergeAndLeaseAsync), new(() => CommitAsync(_ => { })));
    }

    public string Id { get; } = RandomNumberGenerator.GetHexString(16, lowercase: true);

    public JournalView View { get; }

    public LeasePlanner Leases { get; }

    /// <summary>Whether this instance has seen work in the log that the view lacks.</summary>
    public bool LacksWork => _shard.WorkCame != Volatile.Read(ref _workCame);

    public async Task OpenAsync()
    {
        _etag = await _shard.Journals.CreateAsync(Id, _stopping);
        await CommitAsync(t => t.Emit(new JournalUpdated(new JournalRow(Id, t.Now))));
    }

    /// <summary>Runs a host's command. Its response must wait for <see cref="FlushAsync"/>.</summary>
    /// <exception cref="JournalClosedException">It is closed.</exception>
    public async Task<T> ExecuteAsync<T>(string hostId, Func<GridTransaction, T> decide)
    {
        if (View.PendingBytes > MaxPendingBytes) await SyncAsync();
        return View.Execute(hostId, decide);
    }

    /// <summary>Waits until all entries so far are durable.</summary>
    /// <inheritdoc cref="ExecuteAsync" path="/exception"/>
    public Task FlushAsync() => View.End > Volatile.Read(ref _written) ? _writes.RunAsync() : Task.CompletedTask;

    /// <summary>Merges the entries into the log, and renews the stock of leased units.</summary>
    public Task SyncAsync() => _syncs.RunAsync();

    /// <summary>Updates the view from the log, and writes nothing.</summary>
    public Task RefreshAsync() => _refreshes.RunAsync();

    public async Task CloseAsync()
    {
        View.Close();
        await CommitAsync(t => JournalCommands.Merge(t, Id, View.ToFile().Sealed()));
        await _shard.Journals.DeleteAsync(Id, _stopping);
    }

    private async Task WriteAsync()
    {
        var file = View.ToFile();
        if (file.End == _written) return;
        _etag = await _shard.Journals.WriteAsync(Id, file, _etag, _stopping);
        Volatile.Write(ref _written, file.End);
    }

    private Task MergeAndLeaseAsync()
    {
        View.Add(Leases.Release());
        var lease = Leases.Plan();
        return CommitAsync(t =>
        {
            JournalCommands.Merge(t, Id, View.ToFile());
            if (JournalCommands.TryRenew(t, Id)) lease(t);
        });
    }

    private async Task CommitAsync(Action<GridTransaction> decide)
    {
        // A shard runs its commands in order, but their continuations may overtake each other.
        var (log, version, workCame) = await _shard.ExecuteAsync(t =>
        {
            decide(t);
            return (Snapshot.Of(t.State), ++_versions, t.State.WorkCame);
        }, _stopping);
        View.Rebase(log, version);
        Volatile.Write(ref _workCame, workCame);
    }
}
