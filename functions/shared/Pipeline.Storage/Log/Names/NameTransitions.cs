namespace Pipeline.Storage;

/// <summary>
/// Moves a name from one <see cref="NameState"/> to another. Each step is one log entry that is created if absent, so of several writers
/// one succeeds, and readers see all of a step or none of it.
/// </summary>
/// <remarks>
/// <code>
/// free, vacant, live        commit      live
/// free, vacant              reserve     reserved
/// live                      prepare     prepared
/// prepared                  roll back   live
/// live, prepared, reserved  publish     live, or deleting after a DROP
/// any but prepared          mark        deleting
/// deleting                  vacate      vacant
/// deleting                  free        free
/// </code>
/// </remarks>
internal sealed class NameTransitions(DeltaLog log)
{
    private const string LockPrefix = "lock-";

    /// <summary>Adds a version. If the version before it is a lock, this waits for the lock's end, and reports a conflict.</summary>
    /// <param name="dataset">The name.</param>
    /// <param name="before">The version that the change was made for; null for an unused name.</param>
    /// <param name="info">Describes the commit.</param>
    /// <param name="actions">The change.</param>
    /// <param name="start">
    /// For a first version, the <see cref="NameState.Unused.Start"/> that the writer has found; null to list it.
    /// </param>
    /// <param name="ct">Cancels the work.</param>
    public async Task<CommitResult> TryCommitAsync(
        string dataset, DeltaSnapshot? before, DeltaCommitInfo info, IReadOnlyList<DeltaAction> actions, long? start, CancellationToken ct)
    {
        if (before is { IsStaged: true }) throw TransactionStore.Conflict(dataset);
        if (before?.State is not NameState.Prepared) return await TryAppendAsync(dataset, before, info, actions, ct, start);
        await log.Locks.WaitAsync(dataset, ct);
        return CommitResult.Conflict;
    }

    /// <summary>Reserves an unused name for a transaction. Others go on seeing the name's view, or nothing.</summary>
    public Task<CommitResult> TryReserveAsync(string dataset, string transaction, CancellationToken ct) => TryAppendAsync(
        dataset, null, log.InfoOf(null, "PREPARE"), new DeletionMark(DeletionScope.Log) { Holder = transaction }.ToActions(), ct);

    /// <summary>Locks a table for a transaction that commits to several.</summary>
    public Task<CommitResult> TryPrepareAsync(DeltaSnapshot table, TransactionRecord record, CancellationToken ct)
    {
        var info = log.InfoOf(table, "PREPARE", LockPrefix + record.Id) with { UserName = record.Owner };
        return TryAppendAsync(table.Dataset, table, info, [NameState.LockAfter(table, info.Timestamp)], ct);
    }

    /// <summary>The transaction that has locked a table; null if the lock's entry is gone.</summary>
    public async Task<string?> HolderOfAsync(NameState.Prepared locked, CancellationToken ct)
    {
        var entry = await log.Committed.ReadCommitAsync(locked.Version, locked.Version.Version, ct);
        var id = entry?.FirstOrDefault()?.CommitInfo?.TxnId ?? "";
        return id.StartsWith(LockPrefix, StringComparison.Ordinal) && TransactionId.IsValid(id[LockPrefix.Length..])
            ? id[LockPrefix.Length..] : null;
    }

    /// <summary>Releases the lock of a transaction that will not commit.</summary>
    public Task<CommitResult> TryRollBackAsync(NameState.Prepared locked, CancellationToken ct) =>
        TryAppendAsync(locked.Version.Dataset, locked.Version, log.InfoOf(locked.Version, "ROLLBACK"), [], ct);

    /// <summary>Writes what a transaction has staged for a name.</summary>
    public Task<CommitResult> TryPublishAsync(DeltaSnapshot last, TransactionRecord record, SquashedCommit commit, CancellationToken ct)
    {
        var info = log.InfoOf(last, commit.Operation, record.Id) with { UserName = record.Owner };
        var actions = commit.At(info.Timestamp!.Value);
        if (commit.Table.IsReserved)
        {
            // Version 1.4 put the history of a renamed table before its reservation.
            var earlier = last.Files.Values.ExceptBy(commit.Added.Select(file => file.Key), file => file.Key);
            actions.AddRange(earlier.Select(file => DeltaFiles.Removal(file, dataChange: true, info.Timestamp.Value)));
        }

        return TryAppendAsync(last.Dataset, last, info, actions, ct);
    }

    /// <summary>Begins a deletion, renews it, or takes it over. From the first mark on, nobody sees the dataset.</summary>
    public async Task<CommitResult> TryMarkAsync(
        string dataset, DeltaSnapshot? before, DeletionScope scope, CancellationToken ct, string? statement = null)
    {
        var info = await log.InfoOfUserAsync(before, "DELETE", statement, ct);
        return await TryCommitAsync(dataset, before, info, DeletionMark.After(before, scope, statement).ToActions(), start: null, ct);
    }

    /// <summary>Says that only the log is left of a dataset, and tells other engines of the files that stay in its folder.</summary>
    public async Task<CommitResult> TryMarkLastAsync(DeltaSnapshot marked, IEnumerable<DeltaRemove> tombstones, CancellationToken ct)
    {
        // The metadata comes last, so that it also clears these tombstones from Pipeline's snapshot.
        List<DeltaAction> actions =
            [.. tombstones.Select(file => new DeltaAction { Remove = file }),
                .. DeletionMark.After(marked, DeletionScope.Entries).ToActions()];
        return await TryAppendAsync(marked.Dataset, marked, await log.InfoOfUserAsync(marked, "DELETE", null, ct), actions, ct);
    }

    /// <summary>Begins the removal of a vacant log.</summary>
    public Task<CommitResult> TryMarkAsync(string dataset, NameState.Vacant vacant, CancellationToken ct) => TryAppendAsync(
        dataset, null, log.InfoOf(null, "DELETE"), new DeletionMark(DeletionScope.Entries) { RemovesLog = true }.ToActions(), ct,
            vacant.Start);

    /// <summary>Ends a deletion that has emptied the entries before its last mark.</summary>
    public Task VacateAsync(DeltaSnapshot lastMark, CancellationToken ct) =>
        log.Writer.MarkStartAsync(lastMark.Dataset, lastMark.Entry + 1, ct);

    /// <summary>Ends a deletion that has removed all of the log but its mark.</summary>
    public Task FreeAsync(DeltaSnapshot mark, CancellationToken ct) =>
        log.Writer.DeleteAsync(DeltaPath.Commit(mark.Dataset, mark.Entry), ct);

    private async Task<CommitResult> TryAppendAsync(
        string dataset, DeltaSnapshot? before, DeltaCommitInfo info, IReadOnlyList<DeltaAction> actions, CancellationToken ct,
        long? start = null)
    {
        var entry = before?.Entry + 1 ?? start ?? await DeltaLogListing.StartAsync(log.Store, dataset, ct);
        var metadata = actions.LastOrDefault(action => action.MetaData is not null)?.MetaData;
        var layout = before?.State.Table?.Layout ?? LogLayout.StartingAt(entry, metadata);
        List<DeltaAction> commit =
        [
            new DeltaAction { CommitInfo = info },
            .. actions.Select(action => action.MetaData is { } own ? action with { MetaData = layout.RecordIn(own) } : action),
        ];
        if (await log.Writer.TryAppendAsync(dataset, entry, DeltaAction.Write(commit), ct) is not { } written) return CommitResult.Conflict;
        if (await HasLostItsLogAsync(dataset, entry, before, ct))
        {
            await log.Writer.DeleteAsync(written.Path, ct);
            if (before is null) await log.Writer.DeleteAsync(DeltaPath.StartMarker(dataset, entry), ct);
            log.Forget(dataset);
            return CommitResult.Conflict;
        }

        var state = DeltaState.After(before, commit);
        var after = new DeltaSnapshot(
            dataset, state.VersionAt(entry), DateTimeOffset.FromUnixTimeMilliseconds(info.Timestamp!.Value), state)
        {
            Checkpoint = before?.Checkpoint,
            LogBytes = (before?.LogBytes ?? 0) + written.Length,
        };
        return new CommitResult.Committed(log.Cache.Add(after, written.ETag));
    }

    // A vacant log expires, and some logs go with their tables. An entry that arrives after that follows nothing.
    private async Task<bool> HasLostItsLogAsync(string dataset, long entry, DeltaSnapshot? before, CancellationToken ct)
    {
        if (entry == 0 || (before is not null && (!DeletionMark.RemovesLogOf(before) || before.Checkpoint == before.Entry))) return false;
        if (before?.State is NameState.Marked)
        {
            var mark = await log.Store.ReadActionsAsync(dataset, DeltaPath.Commit(dataset, before.Entry), ct);
            return mark?.Exists(action => action.MetaData?.Id == before.Metadata.Id) != true;
        }

        return await log.FindEntryAsync(dataset, entry - 1, ct) is null
            && (await DeltaLogListing.HintAsync(log.Store, dataset, ct) ?? -1) < entry - 1;
    }
}
