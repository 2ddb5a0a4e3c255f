using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Reads the logs of Delta tables, as of the committed versions or as one transaction sees them.</summary>
internal sealed partial class DeltaLog : IDisposable
{
    private const int Attempts = 5;

    // A cached version that is further behind than this is caught up from a checkpoint, if there is one as far ahead again.
    private const int MaxSingleCommits = 16;

    private readonly TimeProvider _time;

    public DeltaLog(IObjectStore store, TimeProvider time)
        : this(store, time, new LogCache(), transaction: null)
    {
    }

    private DeltaLog(IObjectStore store, TimeProvider time, LogCache cache, OpenTransaction? transaction)
    {
        (Store, _time, Cache, Transaction) = (store, time, cache, transaction);
        (Writer, Transactions) = (new DeltaLogWriter(store), new TransactionStore(store, time));
    }

    public IObjectStore Store { get; }

    public LogCache Cache { get; }

    /// <summary>The transaction whose staged commits this view sees; null for none.</summary>
    public OpenTransaction? Transaction { get; }

    /// <summary>Whether it reads logs as they are stored, without completing a transaction.</summary>
    public bool IgnoresTransactions { get; init; }

    public DeltaLogWriter Writer { get; }

    public TransactionStore Transactions { get; }

    public NameTransitions Transitions => new(this);

    public TableLocks Locks => new(OfApp());

    public DeferredCopies Copies => new(OfApp());

    /// <summary>The view without staged commits.</summary>
    public DeltaLog Committed => In(null);

    /// <summary>The view of a transaction.</summary>
    public DeltaLog In(OpenTransaction? transaction) => transaction == Transaction ? this : new(Store, _time, Cache, transaction);

    /// <summary>The view for the app's own work on committed versions: see <see cref="AppStore"/>.</summary>
    public DeltaLog OfApp(DataFlow? flow = null) => new(new AppStore(Store, flow), _time, Cache, transaction: null);

    /// <summary>The record of this view's transaction; null without one, and after its end.</summary>
    public async Task<TransactionRecord?> FindTransactionAsync(CancellationToken ct) =>
        Transaction is null ? null : await Transaction.FindAsync(Transactions, ct);

    /// <summary>Whether this view's transaction holds a name that has no table.</summary>
    public bool IsOwnReservation(NameState state) => state is NameState.Reserved reserved && reserved.Holder == Transaction?.Id;

    /// <summary>The latest version of a table; null where a name has none.</summary>
    /// <exception cref="DeltaException">The table cannot be read.</exception>
    public async Task<DeltaSnapshot?> FindAsync(string dataset, CancellationToken ct) => (await FindStateAsync(dataset, ct)).Table;

    /// <summary>The state of a name, after completing what a dead transaction has left there.</summary>
    public async Task<NameState> FindStateAsync(string dataset, CancellationToken ct) =>
        await ReadStateAsync(dataset, await ProbeAsync(dataset, ct), ct);

    /// <summary>The state of a name by its log alone.</summary>
    public async Task<NameState> FindStoredStateAsync(string dataset, CancellationToken ct) =>
        await ReadStoredStateAsync(dataset, await ProbeAsync(dataset, ct), ct);

    /// <summary>The last version that is stored in a log, even if it is a lock or a mark.</summary>
    public async Task<DeltaSnapshot?> FindHeadAsync(string dataset, CancellationToken ct) => (await FindStoredStateAsync(dataset, ct)).Last;

    /// <summary>Checks the cached version of a table in one round of requests; null if none is cached, or it is no longer valid.</summary>
    public async Task<LogProbe?> ProbeAsync(string dataset, CancellationToken ct)
    {
        if (Cache.Find(dataset) is not { Snapshot.Entry: var entry } known) return null;
        if (LakeListing.Of(dataset) is { } listed && !listed.ContainsKey(DeltaPath.Commit(dataset, entry + 1))
            && listed.GetValueOrDefault(DeltaPath.Commit(dataset, entry))?.ETag == known.ETag && known.Version is not null)
            return known;
        var last = FindEntryAsync(dataset, entry, ct);
        var next = FindEntryAsync(dataset, entry + 1, ct);
        await Task.WhenAll(last, next);
        if ((await last)?.ETag == known.ETag) return known with { Next = await next };
        Purge(dataset);
        return null;
    }

    /// <summary>The state as of a probe, or a later one. Without a probe, the log is read from its last checkpoint.</summary>
    public async Task<NameState> ReadStateAsync(string dataset, LogProbe? probe, CancellationToken ct)
    {
        var state = await ReadStoredStateAsync(dataset, probe, ct);
        if (IgnoresTransactions) return state;
        if (state is NameState.Reserved reserved && !IsOwnReservation(state)) state = await Locks.ResolveReservationAsync(reserved, ct);
        if (state is NameState.Prepared) state = await Locks.ResolveLockAsync(state, ct);
        return state.Last is { } last && await FindTransactionAsync(ct) is { } record
            ? (await new StagedLog(this, record).ReadAsync(last, ct)).State : state;
    }

    private async Task<NameState> ReadStoredStateAsync(string dataset, LogProbe? probe, CancellationToken ct)
    {
        if (probe is { Next: null })
        {
            if (IGuardedStore.Of(Store) is { } guard)
                await guard.EnsureReadableAsync(DatasetFolders.Container, DeltaPath.LastCheckpoint(dataset), ct);
            return probe.Snapshot.State;
        }

        try
        {
            if (probe is not null && await AdvanceAsync(probe, ct) is { } latest) return latest.State;
        }
        catch (ObjectNotFoundException)
        {
            // What came after it was erased meanwhile: a checkpoint has it all.
        }

        return await LoadAsync(dataset, () => LoadLatestAsync(dataset, ct));
    }

    /// <summary>Whether a dataset is still the table that was seen, and not deleted since, or made again under its name.</summary>
    public async Task<bool> HasAsync(DeltaSnapshot seen, CancellationToken ct)
    {
        if (seen.IsStaged) return true; // The transaction's COMMIT checks that.
        var probe = await ProbeAsync(seen.Dataset, ct);
        if (probe?.Snapshot.Entry != seen.Entry && await FindEntryAsync(seen.Dataset, seen.Entry, ct) is null) return false;
        return (await ReadStoredStateAsync(seen.Dataset, probe, ct)).Last?.Metadata.Id == seen.Metadata.Id;
    }

    /// <summary>Describes the commit that follows a version. It is later than that, even if clocks differ.</summary>
    public DeltaCommitInfo InfoOf(DeltaSnapshot? before, string operation, string? id = null) => new()
    {
        Timestamp = Math.Max(_time.GetUtcNow().ToUnixTimeMilliseconds(), (before?.CommittedAt.ToUnixTimeMilliseconds() ?? 0) + 1),
        Operation = operation,
        OperationParameters = JsonSerializer.SerializeToElement(new Dictionary<string, string>()),
        EngineInfo = "Pipeline",
        TxnId = id ?? Guid.NewGuid().ToString(),
    };

    /// <summary>Describes a commit in the name of the current user, unless this is the app's view.</summary>
    public async Task<DeltaCommitInfo> InfoOfUserAsync(DeltaSnapshot? before, string operation, string? id, CancellationToken ct)
    {
        var user = Store is AppStore ? null : await AccessContext.FindUserAsync(ct);
        return InfoOf(before, operation, id) with { UserName = user?.Name };
    }

    /// <summary>Evicts a table, so that the next read starts from its last checkpoint.</summary>
    public void Forget(string dataset) => Cache.Evict(dataset);

    /// <inheritdoc cref="LogCache.Purge"/>
    public void Purge(string dataset) => Cache.Purge(dataset);

    /// <inheritdoc/>
    public void Dispose() => Cache.Dispose();

    public static DateTimeOffset? TimeOf(IEnumerable<DeltaAction> actions) =>
        actions.Select(a => a.CommitInfo?.Timestamp).FirstOrDefault(t => t is not null) is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null;

    private static async Task<T> LoadAsync<T>(string dataset, Func<Task<T>> load)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await load();
            }
            catch (Exception e) when (attempt < Attempts && (e is ObjectNotFoundException or DeltaException { InnerException: ObjectNotFoundException }))
            {
                // The log was cleaned up while it was read: look again.
            }
            catch (ObjectNotFoundException e)
            {
                throw new DeltaException(dataset, "its log has an erased entry, but not the checkpoint or the start marker that follows it",
                    "If its upload was interrupted, delete the dataset and upload the whole folder again.", e);
            }
        }
    }

    private async Task<NameState> LoadLatestAsync(string dataset, CancellationToken ct)
    {
        var log = await DeltaLogListing.FromLastCheckpointAsync(Store, dataset, ct);
        await EnsureIsNotOverwrittenAsync(dataset, log, ct);
        if (log.Entries is not [.., var last]) return NameState.Of(null, log.Start);
        var replay = new LogReplay(Store, dataset);
        try
        {
            await replay.ApplyAsync(log.Entries, log.Start, ct);
        }
        catch (Exception e) when (e is ObjectNotFoundException or DeltaException)
        {
            if (!await replay.TryApplyDeletionAsync(last.File, last.Info, ct)) throw;
            // A listing from the last checkpoint on has no start marker.
            await EnsureIsNotOverwrittenAsync(dataset, await DeltaLogListing.AllAsync(Store, dataset, ct), ct);
            return replay.ToSnapshot().State;
        }

        var commit = log.Entries.FindLast(entry => !entry.File.IsCheckpoint && entry.File.Version == replay.Last).Info;
        return (commit is null ? replay.ToSnapshot() : Cache.Add(replay.ToSnapshot(), commit.ETag)).State;
    }

    // Such a table would lack its first commits, or be read as a plain folder with the files that its log has removed.
    private async Task EnsureIsNotOverwrittenAsync(string dataset, LogFolder log, CancellationToken ct)
    {
        // The listing may have begun before the deletion ended.
        if (log.UnerasedBefore(log.Start - 1) is [var listed, ..]
            && (await Store.FindAsync(DatasetFolders.Container, listed.Path, ct))?.ETag == listed.ETag)
        {
            throw new DeltaException(dataset, "a table was copied over the log that a deleted table has left",
                "Delete the dataset, which then removes that log too, and copy the table again.");
        }
    }

    // Null if the log must be listed, or if loading the last checkpoint is faster.
    private async Task<DeltaSnapshot?> AdvanceAsync(LogProbe probe, CancellationToken ct)
    {
        var (before, etag, next) = probe;
        var replay = new LogReplay(Store, before);
        while (next is not null)
        {
            var reading = Store.ReadAllAsync(DatasetFolders.Container, next.Path, ct);
            var following = FindEntryAsync(before.Dataset, replay.Last + 2, ct);
            await Task.WhenAll(reading, following);
            replay.Apply(next, await reading);
            etag = next.ETag;
            next = await following;
            if (replay.Last == before.Entry + MaxSingleCommits
                && await DeltaLogListing.HintAsync(Store, before.Dataset, ct) > replay.Last + MaxSingleCommits)
                return null;
        }

        var latest = Cache.Add(replay.ToSnapshot(), etag);
        return latest.State is NameState.Deleting { Mark.IsLast: true } ? null : latest;
    }

    public Task<ObjectInfo?> FindEntryAsync(string dataset, long entry, CancellationToken ct) =>
        Store.FindAsync(DatasetFolders.Container, DeltaPath.Commit(dataset, entry), ct);
}
