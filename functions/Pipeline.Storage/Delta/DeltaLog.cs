using System.Text.Json;
using Microsoft.Extensions.Caching.Memory;

namespace Pipeline.Storage;

/// <summary>
/// Reads the logs of Delta tables, and adds versions to them. A version is one object that is created if absent: of several writers one
/// succeeds, and readers see all of a commit or none of it.
/// </summary>
internal sealed class DeltaLog(IObjectStore store, TimeProvider time) : IDisposable
{
    private const int Attempts = 5;
    private const int ParallelCommits = 16;

    // A cached version that is further behind than this is caught up from a checkpoint, if there is one as far ahead again.
    private const int MaxSingleCommits = 16;

    // What is remembered, in data files: some hundred megabytes at most.
    private const long CachedFiles = 200_000;

    private readonly MemoryCache _cache = new(new MemoryCacheOptions { SizeLimit = CachedFiles });

    /// <summary>Evicts a table from the instance's other caches; see <see cref="Purge"/>.</summary>
    public Action<string>? OnPurge { get; set; }

    /// <summary>Whether it reads logs as they are stored, without staged commits and without completing a transaction.</summary>
    public bool IgnoresTransactions { get; init; }

    public TransactionStore Transactions { get; } = new(store, time);

    public TableLocks Locks => new(store, this, Transactions);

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
        var last = FindCommitAsync(dataset, known!.Snapshot.Version, ct);
        var next = FindCommitAsync(dataset, known.Snapshot.Version + 1, ct);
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

        return await LoadAsync(dataset, long.MaxValue, ct);
    }

    /// <summary>Whether a dataset is still the table that was seen, and not deleted since, or made again under its name.</summary>
    public async Task<bool> HasAsync(DeltaSnapshot seen, CancellationToken ct)
    {
        if (seen.IsStaged) return true; // The transaction's COMMIT checks that.
        var probe = await ProbeAsync(seen.Dataset, ct);
        if (probe?.Snapshot.Version != seen.Version && await FindCommitAsync(seen.Dataset, seen.Version, ct) is null) return false;
        return (await ReadHeadAsync(seen.Dataset, probe, ct))?.Metadata.Id == seen.Metadata.Id;
    }

    /// <summary>A table as it was.</summary>
    /// <param name="latest">Its latest version.</param>
    /// <param name="wanted">The version, or the time.</param>
    /// <param name="ct">Stops the reading.</param>
    /// <exception cref="DeltaException">There is no such version, or no longer.</exception>
    public async Task<DeltaSnapshot> ReadAsync(DeltaSnapshot latest, DatasetVersion wanted, CancellationToken ct)
    {
        // Time travel finds only committed versions.
        if (latest.IsStaged) latest = await FindHeadAsync(latest.Dataset, ct) ?? throw TransactionStore.Conflict(latest.Dataset);
        var log = await ListAsync(latest.Dataset, ct);
        var first = await FirstVersionAsync(log, ct);
        var number = wanted.Number ?? await VersionAtAsync(latest, first, wanted.AsOf!.Value, ct);
        if (number == latest.Version) return latest;
        var reason = number > latest.Version ? $"version {number} does not exist yet"
            : wanted.AsOf is { } at && number < first ? $"no version as of {at:u} is retained"
            : $"version {number} is no longer retained";
        if (number >= first && number < latest.Version && !log.Any(f => f.File.Version == number))
            throw new DeltaException(latest.Dataset, $"version {number} is missing from its log", "Restore its commit from a backup.");
        return number >= first && number < latest.Version && await LoadAsync(latest.Dataset, number, ct) is { } found
            && found.Version == number
            ? found
            : throw new DeltaException(latest.Dataset, reason, $"Available versions are {first} to {latest.Version}.");
    }

    /// <summary>The earliest version that can be read.</summary>
    public async Task<long> FirstVersionAsync(string dataset, CancellationToken ct) =>
        await FirstVersionAsync(await ListAsync(dataset, ct), ct);

    private async Task<long> FirstVersionAsync(IReadOnlyList<(DeltaLogFile File, ObjectInfo Info)> log, CancellationToken ct)
    {
        var beginning = log.FirstOrDefault(f => f.File is { IsCheckpoint: false, Version: 0 }).File;
        return beginning is not null && !await IsErasedAsync(beginning, ct) ? 0
            : log.Where(f => f.File.IsCheckpoint).Min(f => f.File.Version);
    }

    /// <summary>The actions of the commits after a version, up to a snapshot; null if one of them is no longer retained.</summary>
    public async Task<IReadOnlyList<DeltaAction>?> ActionsSinceAsync(DeltaSnapshot table, long version, CancellationToken ct)
    {
        var actions = new List<DeltaAction>();
        for (var next = version + 1; next <= table.Version; next++)
        {
            if (await ReadCommitAsync(table.Dataset, next, ct) is not { } commit) return null;
            actions.AddRange(commit);
        }

        return actions.Exists(action => action.IsErased) ? null : actions;
    }

    /// <summary>The actions of one commit; null if it is no longer retained.</summary>
    public async Task<List<DeltaAction>?> ReadCommitAsync(string dataset, long version, CancellationToken ct)
    {
        if (TransactionScope.Current is not null && await Staged.ReadCommitAsync(dataset, version, ct) is { } staged) return staged;
        var (path, actions) = (DeltaPath.Commit(dataset, version), new List<DeltaAction>());
        if (await store.TryReadAllAsync(DatasetFolders.Container, path, ct) is not { } lines) return null;
        ReadLines(dataset, path, lines, actions.Add);
        return actions;
    }

    private async Task<bool> IsErasedAsync(DeltaLogFile commit, CancellationToken ct)
    {
        if (await store.TryReadAllAsync(DatasetFolders.Container, commit.Path, ct) is not { } lines) return true;
        var isErased = false;
        ReadLines("", commit.Path, lines, action => isErased |= action.IsErased);
        return isErased;
    }

    // Versions are in the order of their times.
    private async Task<long> VersionAtAsync(DeltaSnapshot latest, long first, DateTimeOffset at, CancellationToken ct)
    {
        if (latest.CommittedAt <= at) return latest.Version;
        var (low, high) = (first - 1, latest.Version);
        while (high - low > 1)
        {
            var middle = low + ((high - low) / 2);
            if (await TimeOfAsync(latest.Dataset, middle, ct) <= at) low = middle;
            else high = middle;
        }

        return low;
    }

    private async Task<DateTimeOffset> TimeOfAsync(string dataset, long version, CancellationToken ct)
    {
        var path = DeltaPath.Commit(dataset, version);
        // The first version that a cleaned log has may be a checkpoint alone.
        if (await store.TryReadAllAsync(DatasetFolders.Container, path, ct) is not { } lines) return DateTimeOffset.MinValue;
        var actions = new List<DeltaAction>();
        ReadLines(dataset, path, lines, actions.Add);
        return TimeOf(actions) ?? (await store.FindAsync(DatasetFolders.Container, path, ct))?.LastModified ?? DateTimeOffset.MinValue;
    }

    /// <summary>The commits that the log has, newest first, as far as they are still there.</summary>
    public async IAsyncEnumerable<(long Version, DateTimeOffset At, IReadOnlyList<DeltaAction> Actions)> HistoryAsync(
        string dataset, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken ct)
    {
        var log = await ListAsync(dataset, ct);
        foreach (var (file, info) in log.Where(f => !f.File.IsCheckpoint).Reverse())
        {
            if (await store.TryReadAllAsync(DatasetFolders.Container, file.Path, ct) is not { } lines) yield break; // Cleaned up meanwhile.
            var actions = new List<DeltaAction>();
            ReadLines(dataset, file.Path, lines, actions.Add);
            // Only the version that a checkpoint has can still be read.
            if (actions.Exists(a => a.IsErased) && !log.Any(f => f.File.IsCheckpoint && f.File.Version == file.Version)) yield break;
            yield return (file.Version, TimeOf(actions) ?? info.LastModified, actions);
        }
    }

    /// <summary>All data files that the log says anything of: those of its commits and of its checkpoints, whether they still count or not.</summary>
    public async Task<IReadOnlyList<DeltaAdd>> AllFilesAsync(DeltaSnapshot latest, CancellationToken ct)
    {
        var files = new List<DeltaAdd>(latest.Files.Values);
        files.AddRange(latest.Removed.Values.Select(r => new DeltaAdd { Path = r.Path, PartitionValues = r.PartitionValues }));
        var log = await ListAsync(latest.Dataset, ct);
        foreach (var (file, _) in log.Where(f => !f.File.IsCheckpoint))
        {
            ReadLines(latest.Dataset, file.Path, await store.TryReadAllAsync(DatasetFolders.Container, file.Path, ct), action =>
            {
                if (action.Add is { } add) files.Add(add);
                if (action.Remove is { } remove) files.Add(new DeltaAdd { Path = remove.Path, PartitionValues = remove.PartitionValues });
            });
        }

        foreach (var checkpoint in log.Where(f => f.File.IsCheckpoint).GroupBy(f => f.File.Version))
        {
            try
            {
                var state = new DeltaState();
                await DeltaCheckpoint.ReadAsync(store, latest.Dataset, [.. checkpoint.Select(f => f.File)], state, ct);
                files.AddRange(state.Files.Values);
            }
            catch (DeltaException e) when (e.InnerException is ObjectNotFoundException)
            {
                // It was removed meanwhile, with all that it said.
            }
        }

        return files;
    }

    /// <summary>Adds a version to a table.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="before">The version that the change was made for; null where there is none yet.</param>
    /// <param name="operation">What was done, in Delta's words where it has some.</param>
    /// <param name="actions">The change.</param>
    /// <param name="ct">Gives up.</param>
    /// <param name="id">The commit's <c>txnId</c>; null for a random one.</param>
    /// <returns>The new version; null where another writer has made it.</returns>
    public async Task<DeltaSnapshot?> TryCommitAsync(
        string dataset, DeltaSnapshot? before, string operation, IReadOnlyList<DeltaAction> actions, CancellationToken ct,
        string? id = null)
    {
        var user = await AccessContext.FindUserAsync(ct);
        var info = InfoOf(before, operation, id) with { UserName = user?.Name };
        if (before is not null && TransactionScope.IsStaging)
            return await Staged.TryStageAsync(before, [new DeltaAction { CommitInfo = info }, .. actions], ct);
        // To give a plain folder its log changes nothing that a rollback would have to undo.
        if (TransactionScope.IsStaging && operation != "CONVERT")
            return await Staged.TryStageOnVacantAsync(dataset, [new DeltaAction { CommitInfo = info }, .. actions], origin: null, ct);
        if (before is { IsStaged: true }) throw TransactionStore.Conflict(dataset);
        if (before is null || !TableLocks.IsLock(before)) return await TryWriteAsync(dataset, before, info, actions, ct);
        await Locks.WaitAsync(dataset, ct);
        return null;
    }

    /// <summary>The same without regard to transactions and their locks.</summary>
    public async Task<DeltaSnapshot?> TryWriteAsync(
        string dataset, DeltaSnapshot? before, DeltaCommitInfo info, IReadOnlyList<DeltaAction> actions, CancellationToken ct)
    {
        var version = (before?.Version ?? -1) + 1;
        var now = DateTimeOffset.FromUnixTimeMilliseconds(info.Timestamp!.Value);
        IReadOnlyList<DeltaAction> commit = [new DeltaAction { CommitInfo = info }, .. actions];
        var lines = DeltaAction.Write(commit);
        var path = DeltaPath.Commit(dataset, version);
        ObjectInfo written;
        try
        {
            written = await store.WriteAsync(DatasetFolders.Container, path, new MemoryStream(lines), WriteCondition.IfAbsent, ct);
        }
        catch (ConditionFailedException)
        {
            // A request that was repeated after its answer was lost meets what it has written itself.
            if (await store.FindAsync(DatasetFolders.Container, path, ct) is not { } found || await store.TryReadAllAsync(DatasetFolders.Container, path, ct) is not { } theirs || !theirs.AsSpan().SequenceEqual(lines))
                return null;
            written = found;
        }

        var state = before is null ? new DeltaState() : new DeltaState(before);
        foreach (var action in commit) state.Apply(action);
        var snapshot = new DeltaSnapshot(dataset, version, now, state) { Checkpoint = before?.Checkpoint, LogBytes = (before?.LogBytes ?? 0) + lines.Length };
        Keep(new Known(snapshot, written.ETag));
        return snapshot;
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

    /// <summary>The commits and checkpoints of a log, in the order of their versions.</summary>
    public async Task<IReadOnlyList<(DeltaLogFile File, ObjectInfo Info)>> ListAsync(string dataset, CancellationToken ct) =>
        await DeltaLogListing.AllAsync(store, dataset, ct);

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

    private async Task<DeltaSnapshot?> LoadAsync(string dataset, long upTo, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await LoadOnceAsync(dataset, upTo, ct);
            }
            catch (Exception e) when (attempt < Attempts && (e is ObjectNotFoundException or DeltaException { InnerException: ObjectNotFoundException }))
            {
                // The log was cleaned up while it was read: look again.
            }
        }
    }

    private async Task<DeltaSnapshot?> LoadOnceAsync(string dataset, long upTo, CancellationToken ct)
    {
        var log = upTo == long.MaxValue
            ? await DeltaLogListing.FromLastCheckpointAsync(store, dataset, ct)
            : [.. (await ListAsync(dataset, ct)).Where(f => f.File.Version <= upTo)];
        if (log.Count == 0) return null;
        // Of several checkpoints of one version, one is enough; one in parts counts if all of them are there.
        var checkpoint = log.Where(f => f.File.IsCheckpoint).Select(f => f.File)
            .GroupBy(f => (f.Version, f.Parts, Whole: f.Parts > 1 ? "" : f.Path)).Where(g => g.Count() == g.Key.Parts).MaxBy(g => g.Key.Version)?.ToList();
        var commits = log.Where(f => !f.File.IsCheckpoint && f.File.Version > (checkpoint?[0].Version ?? -1)).ToList();
        var state = new DeltaState();
        if (checkpoint is not null) await DeltaCheckpoint.ReadAsync(store, dataset, checkpoint, state, ct);
        var (version, bytes) = (checkpoint?[0].Version ?? -1, 0L);
        var at = log.LastOrDefault(f => f.File.Version == version).Info?.LastModified ?? default;
        // Of a deleted dataset, the commit that says so is the last to go. The others may be there still in part, the first one erased.
        if (commits.Count > 0 && (commits[^1].File.Version != version + commits.Count || (checkpoint is null && commits.Count > 1 && await IsErasedAsync(commits[0].File, ct))))
        {
            var (newest, (file, info)) = (new DeltaState(), commits[^1]);
            var marked = Apply(dataset, file.Path, await store.ReadAllAsync(DatasetFolders.Container, file.Path, ct), newest) ?? info.LastModified;
            if (newest.Metadata?.Configuration.ContainsKey(TableRules.Deleted) == true) return new DeltaSnapshot(dataset, file.Version, marked, newest);
        }

        foreach (var batch in commits.Chunk(ParallelCommits))
        {
            var contents = await Task.WhenAll(batch.Select(commit => store.ReadAllAsync(DatasetFolders.Container, commit.File.Path, ct)));
            foreach (var ((file, info), lines) in batch.Zip(contents))
            {
                if (file.Version != version + 1)
                {
                    throw new DeltaException(dataset, $"its log has version {file.Version}, but not version {version + 1}",
                        "Upload the whole folder '_delta_log'.");
                }

                at = Apply(dataset, file.Path, lines, state) ?? info.LastModified;
                (version, bytes) = (file.Version, bytes + info.Length);
            }
        }

        var snapshot = new DeltaSnapshot(dataset, version, at, state) { Checkpoint = checkpoint?[0].Version, LogBytes = bytes };
        if (upTo == long.MaxValue && log.LastOrDefault(f => !f.File.IsCheckpoint && f.File.Version == version).Info is { } last)
            Keep(new Known(snapshot, last.ETag));
        return snapshot;
    }

    // Null if loading the last checkpoint is faster.
    private async Task<DeltaSnapshot?> AdvanceAsync(LogProbe probe, CancellationToken ct)
    {
        var (before, etag, next) = probe;
        var state = new DeltaState(before);
        var (version, at, bytes) = (before.Version, before.CommittedAt, before.LogBytes);
        while (next is not null)
        {
            version++;
            var reading = store.ReadAllAsync(DatasetFolders.Container, next.Path, ct);
            var following = FindCommitAsync(before.Dataset, version + 1, ct);
            await Task.WhenAll(reading, following);
            at = Apply(before.Dataset, next.Path, await reading, state) ?? at;
            bytes += next.Length;
            etag = next.ETag;
            next = await following;
            if (version == before.Version + MaxSingleCommits
                && await DeltaLogListing.HintAsync(store, before.Dataset, ct) > version + MaxSingleCommits)
                return null;
        }

        var snapshot = new DeltaSnapshot(before.Dataset, version, at, state) { Checkpoint = before.Checkpoint, LogBytes = bytes };
        Keep(new Known(snapshot, etag));
        return snapshot;
    }

    private Task<ObjectInfo?> FindCommitAsync(string dataset, long version, CancellationToken ct) =>
        store.FindAsync(DatasetFolders.Container, DeltaPath.Commit(dataset, version), ct);

    private static DateTimeOffset? Apply(string dataset, string path, byte[] lines, DeltaState state)
    {
        var actions = new List<DeltaAction>();
        ReadLines(dataset, path, lines, actions.Add);
        // The checkpoint that has its content was written before it was erased: whoever looks again finds that.
        if (actions.Exists(a => a.IsErased)) throw new ObjectNotFoundException(DatasetFolders.Container, path);
        foreach (var action in actions) state.Apply(action);
        return TimeOf(actions);
    }

    private void Keep(Known known) => _cache.Set(known.Snapshot.Dataset, known, new MemoryCacheEntryOptions { Size = known.Snapshot.Files.Count + 1 });

    /// <summary>A version, and the version of the object that made it: another one means that the dataset was deleted and made again.</summary>
    private sealed record Known(DeltaSnapshot Snapshot, string ETag);
}
