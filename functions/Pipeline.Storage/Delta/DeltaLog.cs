using System.Text.Json;
using BitFaster.Caching.Lru;
using Microsoft.Extensions.Caching.Memory;

namespace Pipeline.Storage;

/// <summary>
/// Reads the logs of Delta tables, and adds versions to them. A version is one object that is created if absent: of several writers one
/// succeeds, and readers see all of a commit or none of it.
/// </summary>
internal sealed partial class DeltaLog(IObjectStore store, TimeProvider time) : IDisposable
{
    private const int Attempts = 5;

    // A cached version that is further behind than this is caught up from a checkpoint, if there is one as far ahead again.
    private const int MaxSingleCommits = 16;

    // What is remembered, in data files: some hundred megabytes at most.
    private const long CachedFiles = 200_000;

    private readonly MemoryCache _cache = new(new MemoryCacheOptions { SizeLimit = CachedFiles });

    /// <summary>Evicts a table from the instance's other caches; see <see cref="Purge"/>.</summary>
    public Action<string>? OnPurge { get; set; }

    /// <summary>Whether it reads logs as they are stored, without staged commits and without completing a transaction.</summary>
    public bool IgnoresTransactions { get; init; }

    /// <summary>The names whose logs were vacant at the last probe. It only decides which requests the next probe begins with.</summary>
    public ConcurrentLru<string, bool> VacantNames { get; } = new(capacity: 10_000);

    public DeltaLogWriter Writer { get; } = new(store);

    public TransactionStore Transactions { get; } = new(store, time);

    public TableLocks Locks => new(store, this, Transactions);

    public DeferredCopies Copies => new(store, this);

    public NameReservations Reservations => new(store, this, Transactions);

    public StagedLog Staged => LazyInitializer.EnsureInitialized(ref field, () => new StagedLog(store, this, Transactions));

    /// <summary>The latest version of a table; null where a dataset has no log, or is being deleted.</summary>
    /// <exception cref="DeltaException">The table cannot be read.</exception>
    public async Task<DeltaSnapshot?> FindAsync(string dataset, CancellationToken ct) => await FindLastAsync(dataset, ct) is { IsDeleted: false } table ? table : null;

    /// <summary>The latest version of a table, even if it says that the dataset is being deleted.</summary>
    public async Task<DeltaSnapshot?> FindLastAsync(string dataset, CancellationToken ct) =>
        await ReadLastAsync(dataset, await ProbeAsync(dataset, ct), ct);

    /// <summary>Checks the cached version of a table in one round of requests; null if none is cached, or it is no longer valid.</summary>
    public async Task<LogProbe?> ProbeAsync(string dataset, CancellationToken ct)
    {
        if (!_cache.TryGetValue(dataset, out Known? known)) return null;
        if (LakeListing.Of(dataset) is { } listed && !listed.ContainsKey(DeltaPath.Commit(dataset, known!.Snapshot.Entry + 1))
            && listed.GetValueOrDefault(DeltaPath.Commit(dataset, known.Snapshot.Entry))?.ETag == known.ETag
            && new LogProbe(known.Snapshot, known.ETag, Next: null) is { Version: not null } current)
            return current;
        var last = FindEntryAsync(dataset, known!.Snapshot.Entry, ct);
        var next = FindEntryAsync(dataset, known.Snapshot.Entry + 1, ct);
        await Task.WhenAll(last, next);
        if ((await last)?.ETag == known.ETag) return new LogProbe(known.Snapshot, known.ETag, await next);
        Purge(dataset);
        return null;
    }

    /// <summary>The latest version as of a probe, or a later one. Without a probe, the log is read from its last checkpoint.</summary>
    public async Task<DeltaSnapshot?> ReadLastAsync(string dataset, LogProbe? probe, CancellationToken ct)
    {
        var table = await ReadHeadAsync(dataset, probe, ct);
        if (table is null || IgnoresTransactions) return table;
        if (NameReservations.HolderOf(table) is not null && !NameReservations.IsOwn(table))
            table = await Locks.ResolveReservationAsync(table, ct);
        if (table is not null && TableLocks.IsLock(table)) table = await Locks.ResolveAsync(table, ct);
        return table is null || TransactionScope.Current is null ? table : await Staged.ApplyAsync(table, ct);
    }

    /// <summary>The last version that is stored in a log, even if it is a lock.</summary>
    public async Task<DeltaSnapshot?> FindHeadAsync(string dataset, CancellationToken ct) =>
        await ReadHeadAsync(dataset, await ProbeAsync(dataset, ct), ct);

    private async Task<DeltaSnapshot?> ReadHeadAsync(string dataset, LogProbe? probe, CancellationToken ct)
    {
        if (probe is { Next: null })
        {
            if (IGuardedStore.Of(store) is { } guard)
                await guard.EnsureReadableAsync(DatasetFolders.Container, DeltaPath.LastCheckpoint(dataset), ct);
            return probe.Snapshot;
        }

        try
        {
            if (probe is not null && await AdvanceAsync(probe, ct) is { } latest) return latest;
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
        return (await ReadHeadAsync(seen.Dataset, probe, ct))?.Metadata.Id == seen.Metadata.Id;
    }

    /// <summary>Adds a version to a table.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="before">The version that the change was made for; null where there is none yet.</param>
    /// <param name="operation">What was done, in Delta's words where it has some.</param>
    /// <param name="actions">The change.</param>
    /// <param name="ct">Gives up.</param>
    /// <param name="id">The commit's <c>txnId</c>; null for a random one.</param>
    /// <param name="start">For a first version, the <see cref="LogFolder.Start"/> at the time that the name was found free.</param>
    /// <returns>The new version; null where another writer has made it.</returns>
    public async Task<DeltaSnapshot?> TryCommitAsync(
        string dataset, DeltaSnapshot? before, string operation, IReadOnlyList<DeltaAction> actions, CancellationToken ct,
        string? id = null, long? start = null)
    {
        var user = await AccessContext.FindUserAsync(ct);
        var info = InfoOf(before, operation, id) with { UserName = user?.Name };
        if (before is not null && TransactionScope.IsStaging)
            return await Staged.TryStageAsync(before, [new DeltaAction { CommitInfo = info }, .. actions], ct);
        // To give a plain folder its log changes nothing that a rollback would have to undo.
        if (TransactionScope.IsStaging && operation != "CONVERT")
            return await Staged.TryStageOnVacantAsync(dataset, [new DeltaAction { CommitInfo = info }, .. actions], origin: null, ct);
        if (before is { IsStaged: true }) throw TransactionStore.Conflict(dataset);
        if (before is null || !TableLocks.IsLock(before)) return await TryWriteAsync(dataset, before, info, actions, ct, start);
        await Locks.WaitAsync(dataset, ct);
        return null;
    }

    /// <summary>The same without regard to transactions and their locks.</summary>
    public async Task<DeltaSnapshot?> TryWriteAsync(
        string dataset, DeltaSnapshot? before, DeltaCommitInfo info, IReadOnlyList<DeltaAction> actions, CancellationToken ct,
        long? start = null)
    {
        var entry = before?.Entry + 1 ?? start ?? await DeltaLogListing.StartAsync(store, dataset, ct);
        var metadata = actions.LastOrDefault(action => action.MetaData is not null)?.MetaData;
        var layout = before is { IsDeleted: false } ? before.Layout : LogLayout.StartingAt(entry, metadata);
        List<DeltaAction> commit =
        [
            new DeltaAction { CommitInfo = info },
            .. actions.Select(action => action.MetaData is { } own ? action with { MetaData = layout.RecordIn(own) } : action),
        ];
        if (await Writer.TryAppendAsync(dataset, entry, DeltaAction.Write(commit), ct) is not { } written) return null;
        if (await HasLostItsLogAsync(dataset, entry, before, ct))
        {
            await Writer.DeleteAsync(written.Path, ct);
            if (before is null) await Writer.DeleteAsync(DeltaPath.StartMarker(dataset, entry), ct);
            Forget(dataset);
            return null;
        }

        var state = before is null ? new DeltaState() : new DeltaState(before);
        commit.ForEach(state.Apply);
        var after = new DeltaSnapshot(
            dataset, state.VersionAt(entry), DateTimeOffset.FromUnixTimeMilliseconds(info.Timestamp!.Value), state)
        {
            Checkpoint = before?.Checkpoint,
            LogBytes = (before?.LogBytes ?? 0) + written.Length,
        };
        return Keep(after, written.ETag);
    }

    // A vacant log expires, and some logs go with their tables. An entry that arrives after that follows nothing.
    private async Task<bool> HasLostItsLogAsync(string dataset, long entry, DeltaSnapshot? before, CancellationToken ct)
    {
        if (entry == 0 || (before is not null && (!TableDeletion.RemovesLogOf(before) || before.Checkpoint == before.Entry))) return false;
        if (before is { IsDeleted: true })
        {
            // Each mark has a table id of its own.
            var mark = await ReadActionsAsync(dataset, DeltaPath.Commit(dataset, before.Entry), ct);
            return mark?.Exists(action => action.MetaData?.Id == before.Metadata.Id) != true;
        }

        return await FindEntryAsync(dataset, entry - 1, ct) is null
            && (await DeltaLogListing.HintAsync(store, dataset, ct) ?? -1) < entry - 1;
    }

    /// <summary>Describes the commit that follows a version. It is later than that, even if clocks differ.</summary>
    public DeltaCommitInfo InfoOf(DeltaSnapshot? before, string operation, string? id = null) => new()
    {
        Timestamp = Math.Max(time.GetUtcNow().ToUnixTimeMilliseconds(), (before?.CommittedAt.ToUnixTimeMilliseconds() ?? 0) + 1),
        Operation = operation,
        OperationParameters = JsonSerializer.SerializeToElement(new Dictionary<string, string>()),
        EngineInfo = "Pipeline",
        TxnId = id ?? Guid.NewGuid().ToString(),
    };

    /// <summary>Forgets a table, so that the next look reads all of its log.</summary>
    public void Forget(string dataset) => _cache.Remove(dataset);

    /// <summary>The same for a table that was deleted or whose history was erased, so that nothing of its files may stay cached.</summary>
    public void Purge(string dataset)
    {
        Forget(dataset);
        OnPurge?.Invoke(dataset);
    }

    /// <inheritdoc/>
    public void Dispose() => _cache.Dispose();

    /// <summary>Reads the actions of a commit, or of a checkpoint in JSON.</summary>
    internal static void ReadLines(string dataset, string path, ReadOnlySpan<byte> lines, Action<DeltaAction> each)
    {
        for (var number = 1; !lines.IsEmpty; number++)
        {
            var end = lines.IndexOf((byte)'\n');
            var line = end < 0 ? lines : lines[..end];
            lines = end < 0 ? default : lines[(end + 1)..];
            if (line.Trim("\r \t"u8).IsEmpty) continue;
            try
            {
                each(DeltaAction.Parse(line));
            }
            catch (JsonException e)
            {
                throw DeltaException.Damaged(dataset, path, $"line {number} is not a valid action ({e.Message.TrimEnd('.')})", e);
            }
        }
    }

    public static DateTimeOffset? TimeOf(IEnumerable<DeltaAction> actions) =>
        actions.Select(a => a.CommitInfo?.Timestamp).FirstOrDefault(t => t is not null) is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null;

    private static async Task<DeltaSnapshot?> LoadAsync(string dataset, Func<Task<DeltaSnapshot?>> load)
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

    private async Task<DeltaSnapshot?> LoadLatestAsync(string dataset, CancellationToken ct)
    {
        var log = await DeltaLogListing.FromLastCheckpointAsync(store, dataset, ct);
        await EnsureIsNotOverwrittenAsync(dataset, log, ct);
        if (log.Entries is not [.., var last]) return null;
        var replay = new LogReplay(store, dataset);
        try
        {
            await replay.ApplyAsync(log.Entries, log.Start, ct);
        }
        catch (Exception e) when (e is ObjectNotFoundException or DeltaException)
        {
            if (!await replay.TryApplyDeletionAsync(last.File, last.Info, ct)) throw;
            // A listing from the last checkpoint on has no start marker.
            await EnsureIsNotOverwrittenAsync(dataset, await DeltaLogListing.AllAsync(store, dataset, ct), ct);
            return replay.ToSnapshot();
        }

        var commit = log.Entries.FindLast(entry => !entry.File.IsCheckpoint && entry.File.Version == replay.Last).Info;
        return commit is null ? replay.ToSnapshot() : Keep(replay.ToSnapshot(), commit.ETag);
    }

    // Such a table would lack its first commits, or be read as a plain folder with the files that its log has removed.
    private async Task EnsureIsNotOverwrittenAsync(string dataset, LogFolder log, CancellationToken ct)
    {
        // The listing may have begun before the deletion ended.
        if (log.UnerasedBefore(log.Start - 1) is [var listed, ..]
            && (await store.FindAsync(DatasetFolders.Container, listed.Path, ct))?.ETag == listed.ETag)
        {
            throw new DeltaException(dataset, "a table was copied over the log that a deleted table has left",
                "Delete the dataset, which then removes that log too, and copy the table again.");
        }
    }

    // Null if the log must be listed, or if loading the last checkpoint is faster.
    private async Task<DeltaSnapshot?> AdvanceAsync(LogProbe probe, CancellationToken ct)
    {
        var (before, etag, next) = probe;
        var replay = new LogReplay(store, before);
        while (next is not null)
        {
            var reading = store.ReadAllAsync(DatasetFolders.Container, next.Path, ct);
            var following = FindEntryAsync(before.Dataset, replay.Last + 2, ct);
            await Task.WhenAll(reading, following);
            replay.Apply(next, await reading);
            etag = next.ETag;
            next = await following;
            if (replay.Last == before.Entry + MaxSingleCommits
                && await DeltaLogListing.HintAsync(store, before.Dataset, ct) > replay.Last + MaxSingleCommits)
                return null;
        }

        var latest = Keep(replay.ToSnapshot(), etag);
        return TableDeletion.IsLastMark(latest.Metadata) ? null : latest;
    }

    private Task<ObjectInfo?> FindEntryAsync(string dataset, long entry, CancellationToken ct) =>
        store.FindAsync(DatasetFolders.Container, DeltaPath.Commit(dataset, entry), ct);

    // No further entry tells that a deletion has ended, so its last one is not cached.
    private DeltaSnapshot Keep(DeltaSnapshot table, string etag)
    {
        if (TableDeletion.IsLastMark(table.Metadata)) Purge(table.Dataset);
        else _cache.Set(table.Dataset, new Known(table, etag), new MemoryCacheEntryOptions { Size = table.Files.Count + 1 });
        return table;
    }

    /// <summary>A version, and the ETag of its entry. Another ETag means that the table was deleted, or its history erased.</summary>
    private sealed record Known(DeltaSnapshot Snapshot, string ETag);
}
