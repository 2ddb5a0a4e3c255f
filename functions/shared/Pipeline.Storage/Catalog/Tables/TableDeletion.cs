namespace Pipeline.Storage;

/// <summary>
/// Removes a dataset with all that lies in its folder. A commit, the mark, hides it from the first step on, and holds others off. Whoever
/// wrote that removes the rest, and renews the mark meanwhile. Once it has not been renewed for a minute, the next writer takes over.
/// </summary>
/// <remarks>
/// The log's entries are emptied, but stay until they expire, and the next table of the name continues after them. So a commit that arrives
/// late finds its entry taken. Other engines may have cached those entries, so the last mark removes the files that stay in the folder,
/// and gets a checkpoint.
/// </remarks>
internal sealed class TableDeletion(IObjectStore store, DatasetListing listing, TimeProvider time)
{
    private const int ParallelDeletes = 16;
    private const int DeletesAtOnce = 160;

    // A cached version counts as the latest while its commit exists and the next one does not, so the log must have no gap. Its newest
    // files are therefore deleted one by one, oldest first. Doing that for all of a long log would take minutes.
    private const int OrderedDeletes = 500;

    // A longer log loses the entries that have expired.
    private const int ShortLog = 100;

    private static readonly TimeSpan SignOfLife = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly DeltaLog _log = listing.Log.Committed;

    private NameTransitions Transitions => _log.Transitions;

    /// <summary>Deletes the files of datasets that nobody reads or writes, so that they need neither a mark nor an order.</summary>
    public static Task DeleteUnusedAsync(IObjectStore store, IEnumerable<ObjectInfo> files, CancellationToken ct) =>
        Concurrent.ForEachAsync(files, file => DeltaPath.IsInLogFolder(file.Path)
            ? new DeltaLogWriter(store).DeleteAsync(file.Path, ct) : store.DeleteAsync(file.Container, file.Path, ct), ct);

    /// <summary>Makes sure that whoever deletes a dataset, or has reserved its name, is dead.</summary>
    /// <exception cref="StorageException">It may still be at it.</exception>
    public async Task EnsureIsOverAsync(NameState.Marked marked, CancellationToken ct)
    {
        if (marked is NameState.Reserved reserved)
            await RevokeAsync(reserved, ct);
        else if (!IsSilent(marked.Version))
            throw new StorageException($"Dataset '{marked.Version.Dataset}' is being deleted. Retry when that finishes; "
                + "an interrupted deletion times out in a minute.")
            { IsTransient = true };
    }

    /// <summary>Takes over a deletion or a reservation whose writer is dead, and completes the removal, unless another does.</summary>
    /// <inheritdoc cref="EnsureIsOverAsync" path="/exception"/>
    public async Task FinishAsync(NameState.Marked marked, CancellationToken ct)
    {
        await EnsureIsOverAsync(marked, ct);
        var last = marked.Version;
        var holder = marked is NameState.Reserved reserved ? await _log.Transactions.FindAsync(reserved.Holder, ct) : null;
        var scope = holder?.Find(last.Dataset) is { HasCopiedSettings: true } ? DeletionScope.Copy : marked.Mark.Scope;
        if (await Transitions.TryMarkAsync(last.Dataset, last, scope, ct) is CommitResult.Committed(var mine))
            await RemoveAsync(mine, ct, last.CommittedAt);
    }

    /// <summary>Waits for the end of a name's deletion, and takes over once the deletion's writer is dead.</summary>
    public async Task AwaitEndAsync(string dataset, CancellationToken ct)
    {
        while (await _log.FindStateAsync(dataset, ct) is NameState.Deleting deleting)
            await (IsSilent(deleting.Version) ? FinishAsync(deleting, ct) : Backoff.WaitAsync(PollInterval, ct));
    }

    /// <summary>Whether a mark is that of a deletion whose writer has died, or an idle reservation that holds up a copied blob.</summary>
    public async Task<bool> NeedsTakeoverAsync(NameState.Marked marked, CancellationToken ct)
    {
        if (!IsSilent(marked.Version)) return false;
        if (marked is not NameState.Reserved(var last, _, var holder)) return true;
        var record = await _log.Transactions.FindAsync(holder, ct);
        if (record is not null && (record.State == TransactionState.Committed || _log.Transactions.IsActive(record))) return false;
        var files = await CopyPins.Of(store).ListOwnAsync(last.Dataset, null, ct);
        return files.Select(file => file.Path).Except(last.LoggedObjects())
            .Any(path => !DatasetFolders.IsHiddenFile(path) && !DatasetFolders.IsTableFile(path));
    }

    /// <summary>Marks a dataset and removes it, unless another writer has changed it since a version.</summary>
    public async Task<CommitResult> TryDeleteAsync(string dataset, DeltaSnapshot? last, DeletionScope scope, CancellationToken ct)
    {
        var result = await Transitions.TryMarkAsync(dataset, last, scope, ct);
        if (result is CommitResult.Committed(var marked)) await RemoveAsync(marked, ct);
        return result;
    }

    /// <summary>Whether a name's log shows that another statement than a DROP has deleted its table, or that it has a table.</summary>
    public async Task<bool> ContradictsDropAsync(string dataset, string statement, CancellationToken ct)
    {
        var state = await _log.FindStoredStateAsync(dataset, ct);
        if (state is NameState.Marked marked && marked.Mark.Statement == statement) return false;
        var start = await DeltaLogListing.StartAsync(store, dataset, ct);
        if (start == 0) return state is NameState.InUse;
        var lastMark = await _log.Store.ReadActionsAsync(dataset, DeltaPath.Commit(dataset, start - 1), ct);
        return lastMark?.Exists(action => DeletionMark.Of(action.MetaData)?.Statement == statement) != true;
    }

    /// <summary>Removes what a dataset has. What others have just written for the dataset that comes next stays.</summary>
    /// <param name="marked">The mark, made by the caller.</param>
    /// <param name="ct">Cancels the work; the next writer does the rest.</param>
    /// <param name="abandonedAt">For a takeover, the last sign of its former writer. Blobs that were copied after it stay too.</param>
    public async Task RemoveAsync(DeltaSnapshot marked, CancellationToken ct, DateTimeOffset? abandonedAt = null)
    {
        if (await RemoveFilesAsync(marked, abandonedAt, ct) is not ({ } held, var tombstones)) return;
        // The name's policy may be gone, and a write in the statement's flow would give it one again.
        DataFlow.Leave();
        await (DeletionMark.RemovesLogOf(held) ? RemoveLogAsync(held, ct) : EmptyLogAsync(held, tombstones, ct));
        _log.Purge(held.Dataset);
    }

    /// <summary>Removes a name's log if it is vacant, and has not been written for some time.</summary>
    public async Task RemoveVacantLogAsync(string dataset, TimeSpan? minAge, CancellationToken ct)
    {
        if (await RelationProbe.ReadAsync(store, dataset, ct) is not { Unused: NameState.Vacant vacant } probe) return;
        if (minAge is not null)
        {
            var marker = await store.FindAsync(DatasetFolders.Container, DeltaPath.StartMarker(dataset, vacant.Start), ct);
            if (marker is null || time.GetUtcNow() - marker.LastModified < minAge) return;
            // A mark would hide a plain folder for a moment.
            if (probe.HasObjects && (await listing.ReadFolderAsync(dataset, null, ct)).Count > 0) return;
        }

        if (await Transitions.TryMarkAsync(dataset, vacant, ct) is CommitResult.Committed(var marked)) await RemoveAsync(marked, ct);
    }

    /// <summary>Removes the vacant logs that have expired, and completes the deletions whose writers have died.</summary>
    public async Task ExpireAsync(RelationCatalog relations, CancellationToken ct, NameCursor? cursor = null) =>
        await (cursor ?? new()).ForEachAsync(await relations.ListNamesAsync("", ct), async name =>
        {
            try
            {
                var state = await relations.FindStateAsync(name, ct);
                var hasPins = await _log.Copies.ExpireAsync(name, time.GetUtcNow() - listing.Upkeep.EntryRetention, ct);
                if (state is NameState.Unused && !hasPins) await RemoveVacantLogAsync(name, listing.Upkeep.EntryRetention, ct);
                else if (state is NameState.Deleting { Mark.IsLast: true } last && IsSilent(last.Version)) await FinishAsync(last, ct);
            }
            catch (StorageException e) when (e is DeltaException or DataPolicyException)
            {
                // Its readers report a corrupt log, and an app in one of its regions maintains a table with a policy.
            }
        }, ct);

    private static DeletionScope ScopeOf(DeltaSnapshot marked) => ((NameState.Marked)marked.State).Mark.Scope;

    // Ends the transaction that holds a reservation, so that another writer can have the name.
    private async Task RevokeAsync(NameState.Reserved reserved, CancellationToken ct)
    {
        var record = await _log.Transactions.FindAsync(reserved.Holder, ct);
        if (record is null or { State: TransactionState.Aborted }) return;
        var isIdle = record.State != TransactionState.Committed && IsSilent(reserved.Version) && !_log.Transactions.IsActive(record);
        if (isIdle && await _log.Transactions.TryWriteAsync(record with { State = TransactionState.Aborted }, ct) is not null) return;
        throw StorageException.WriteConflict($"Write conflict: an open transaction has created or changed '{reserved.Version.Dataset}'. "
            + "Retry when it has ended, or has been idle for a minute.", isTransient: true);
    }

    // Returns the latest mark, which is null if another writer has taken over, and the tombstones of the pinned files.
    private async Task<(DeltaSnapshot? Mark, List<DeltaRemove> Tombstones)> RemoveFilesAsync(
        DeltaSnapshot marked, DateTimeOffset? abandonedAt, CancellationToken ct)
    {
        var (dataset, scope) = (marked.Dataset, ScopeOf(marked));
        if (scope == DeletionScope.Entries) return (marked, await PinTombstones.ListAsync(store, dataset, ct));
        if (scope is DeletionScope.Folder or DeletionScope.Renamed && !DeletionMark.RemovesLogOf(marked))
            await new ViewIndex(store).RemoveViewAsync(dataset, ct);
        var pins = CopyPins.Of(store);
        var (listed, links) = (pins.ListFolderAsync(dataset, null, ct), pins.LinksOfAsync(dataset, ct));
        await Task.WhenAll(listed, links);
        var files = new DeletionFiles((NameState.Deleting)marked.State, listing.Upkeep.IsAbandoned, abandonedAt).Among((await listed).Own);
        if (await ForEachAsync(marked, await links, link => _log.Copies.ReleaseAsync(link, ct), ct) is not { } held) return (null, []);
        return (await ForEachAsync(held, files, DeleteAsync, ct), PinTombstones.Of(dataset, (await listed).Pins));

        // The next dataset may have its settings, or a copied blob, under the same path.
        Task DeleteAsync(ObjectInfo file) => DatasetFolders.IsTableFile(file.Path)
            ? store.DeleteAsync(file.Container, file.Path, ct) : store.DeleteIfMatchAsync(file.Container, file.Path, file.ETag, ct);
    }

    // The mark that hides all goes last.
    private async Task RemoveLogAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        var keepsView = ScopeOf(marked) != DeletionScope.Folder
            && await store.FindAsync(DatasetFolders.Container, DatasetFolders.ViewOf(marked.Dataset), ct) is not null;
        if (!keepsView) await new ViewIndex(store).RemoveAsync(marked.Dataset, ct);
        var paths = (await DeltaLogListing.AllAsync(store, marked.Dataset, ct)).Objects.Select(file => file.Path)
            .Except([DeltaPath.Commit(marked.Dataset, marked.Entry)]).ToList();
        var ordered = paths.Where(path => DeltaPath.Parse(path) is not null).Order(StringComparer.Ordinal)
            .TakeLast(OrderedDeletes).ToList();
        if (await ForEachAsync(marked, paths.Except(ordered), DeleteAsync, ct) is not { } shortened) return;
        if (await ForEachAsync(shortened, ordered, DeleteAsync, ct, parallelism: 1) is not { } end) return;
        if (await HoldAsync(end, ct) is { } held) await Transitions.FreeAsync(held, ct);

        Task DeleteAsync(string path) => _log.Writer.DeleteAsync(path, ct);
    }

    // All of it concerns what precedes the last mark, so it needs no renewal, and does no harm if it is late.
    private async Task EmptyLogAsync(DeltaSnapshot marked, List<DeltaRemove> tombstones, CancellationToken ct)
    {
        var dataset = marked.Dataset;
        var result = ScopeOf(marked) == DeletionScope.Entries && tombstones.Count == 0
            ? new CommitResult.Committed(marked) : await Transitions.TryMarkLastAsync(marked, tombstones, ct);
        if (result is not CommitResult.Committed(var last) || await EmptyEntriesAsync(last, ct) is not { } log) return;

        // The checkpoint precedes the start marker, so whoever finds the next table also finds the checkpoint.
        var checkpoint = DeltaPath.Checkpoint(dataset, last.Entry);
        await _log.Writer.WriteCheckpointAsync(checkpoint, last, tombstones, ct);
        await new PinTombstoneEraser(store, _log).RecheckAsync(dataset, tombstones, ct);
        var commits = log.AllEntries.Where(entry => !entry.File.IsCheckpoint).Select(entry => entry.Info).ToList();
        var expired = commits.SkipLast(ShortLog).TakeWhile(entry => time.GetUtcNow() - entry.LastModified > listing.Upkeep.EntryRetention);
        var isMarker = log.Objects.Except(commits).Concat(expired).Select(file => file.Path).Except([checkpoint])
            .ToLookup(path => path.StartsWith(DeltaPath.StartMarkers(dataset), StringComparison.Ordinal));
        await Concurrent.ForEachAsync(isMarker[false], path => _log.Writer.DeleteAsync(path, ct), ct);
        await Transitions.VacateAsync(last, ct);
        await Concurrent.ForEachAsync(isMarker[true], path => _log.Writer.DeleteAsync(path, ct), ct);
    }

    // Returns the listing; null if another writer has taken over.
    private async Task<LogFolder?> EmptyEntriesAsync(DeltaSnapshot last, CancellationToken ct)
    {
        while (await DeltaLogListing.AllAsync(store, last.Dataset, ct) is var log
            && log.LastCommit == last.Entry && log.Start <= last.Entry)
        {
            var emptied = await Concurrent.SelectAsync(log.UnerasedBefore(last.Entry), entry => _log.Writer.TryEmptyAsync(entry, ct), ct);
            if (!emptied.Contains(false)) return log;
        }

        return null;
    }

    // Renews the mark, if that is due.
    private async Task<DeltaSnapshot?> HoldAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        if (time.GetUtcNow() - marked.CommittedAt < SignOfLife) return marked;
        DataFlow.Leave();
        if ((await _log.FindStateAsync(marked.Dataset, ct)).Last?.Metadata.Id != marked.Metadata.Id) return null;
        if (await Transitions.TryMarkAsync(marked.Dataset, marked, ScopeOf(marked), ct) is not CommitResult.Committed(var again))
            return null;
        if (DeletionMark.RemovesLogOf(marked)) await _log.Writer.DeleteAsync(DeltaPath.Commit(marked.Dataset, marked.Entry), ct);
        return again;
    }

    private async Task<DeltaSnapshot?> ForEachAsync<T>(
        DeltaSnapshot marked, IEnumerable<T> objects, Func<T, Task> delete, CancellationToken ct, int parallelism = ParallelDeletes)
    {
        foreach (var some in objects.Chunk(DeletesAtOnce))
        {
            if (await HoldAsync(marked, ct) is not { } held) return null;
            marked = held;
            var options = new ParallelOptions { MaxDegreeOfParallelism = parallelism, CancellationToken = ct };
            await Parallel.ForEachAsync(some, options, async (one, _) =>
            {
                if (IsSilent(held))
                {
                    throw new StorageException(
                        $"Timed out deleting dataset '{marked.Dataset}'. Delete it again to remove the rest.")
                    { IsTransient = true };
                }

                await delete(one);
            });
        }

        return marked;
    }

    private bool IsSilent(DeltaSnapshot marked) => time.GetUtcNow() - marked.CommittedAt >= LongestSilence;
}
