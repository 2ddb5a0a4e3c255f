namespace Pipeline.Storage;

/// <summary>
/// The second phase of a commit to several tables. A lock is a version that changes nothing, and holds while it is the latest. Whoever
/// reads a locked table asks the transaction's record, and completes or aborts a commit whose host has died.
/// </summary>
internal sealed class TableLocks(IObjectStore store, DeltaLog log, TransactionStore transactions)
{
    /// <summary>Its version is that of the table's last lock.</summary>
    public const string AppId = "pipeline.lock";

    private const string LockPrefix = "lock-";

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether a version is a lock. That of a table behind a connection is another app's business.</summary>
    public static bool IsLock(DeltaSnapshot table) =>
        table.Transactions.GetValueOrDefault(AppId)?.Version == table.Version && !ConnectedName.Is(table.Dataset);

    /// <summary>Locks a table after a version. Returns false if another writer has come first.</summary>
    public async Task<bool> TryLockAsync(TransactionRecord record, DeltaSnapshot table, CancellationToken ct)
    {
        var info = log.InfoOf(table, "PREPARE", LockPrefix + record.Id) with { UserName = record.Owner };
        var locked = new DeltaTransaction { AppId = AppId, Version = table.Version + 1, LastUpdated = info.Timestamp };
        return await log.TryWriteAsync(table.Dataset, table, info, [new DeltaAction { Txn = locked }], ct) is not null;
    }

    /// <summary>The latest version of a locked table. It is still a lock if that transaction has not decided yet.</summary>
    public async Task<DeltaSnapshot?> ResolveAsync(DeltaSnapshot? table, CancellationToken ct)
    {
        RunAsApp();
        for (; table is not null && IsLock(table); table = await log.FindHeadAsync(table.Dataset, ct))
        {
            var record = await OwnerOfAsync(table, ct) is { } id ? await transactions.FindAsync(id, ct) : null;
            if (record is not null && transactions.IsCommitting(record)) return table;
            if (record is { State: TransactionState.Committing })
                await transactions.TryWriteAsync(record with { State = TransactionState.Aborted }, ct);
            else if (record is { State: TransactionState.Committed } && await ReadAsync(record, table.Dataset, ct) is { } commit)
                await TryPublishAsync(record, commit, table, ct);
            else
                await log.TryWriteAsync(table.Dataset, table, log.InfoOf(table, "ROLLBACK"), [], ct);
        }

        return table;
    }

    /// <summary>The latest version of a reserved name. It stays the reservation unless its transaction has decided to commit.</summary>
    public async Task<DeltaSnapshot?> ResolveReservationAsync(DeltaSnapshot reservation, CancellationToken ct)
    {
        RunAsApp();
        var record = await transactions.FindAsync(NameReservations.HolderOf(reservation)!, ct);
        if (record is { State: not TransactionState.Committed }) return reservation;
        if (record is not null && await ReadAsync(record, reservation.Dataset, ct) is { } commit) await PublishAsync(record, commit, ct);
        return await log.FindHeadAsync(reservation.Dataset, ct);
    }

    /// <summary>The latest version of a table, as soon as that is no lock.</summary>
    public async Task<DeltaSnapshot?> WaitAsync(string dataset, CancellationToken ct)
    {
        while (true)
        {
            var table = await ResolveAsync(await log.FindHeadAsync(dataset, ct), ct);
            if (table is null || !IsLock(table)) return table;
            await Task.Delay(s_pollInterval, ct);
        }
    }

    /// <summary>Waits if a version is the lock of a transaction that also depends on a table which it has only read.</summary>
    /// <remarks>
    /// Others may change that table once the transaction has checked it, and they follow the transaction in the serial order. So a
    /// serializable reader must not see their commits together with the rows from before the transaction.
    /// </remarks>
    /// <returns>The version itself, or the latest one after the wait.</returns>
    public async Task<DeltaSnapshot?> WaitForReaderAsync(DeltaSnapshot? table, CancellationToken ct)
    {
        if (table is null || !IsLock(table)) return table;
        RunAsApp();
        var record = await OwnerOfAsync(table, ct) is { } id ? await transactions.FindAsync(id, ct) : null;
        var changesAllItReads = record is not null && record.Reads.All(read => record.Find(read.Name) is not null);
        return changesAllItReads ? table : await WaitAsync(table.Dataset, ct);
    }

    /// <summary>What a transaction changes about a table; null if its staged commits were deleted.</summary>
    public async Task<SquashedCommit?> ReadAsync(TransactionRecord record, string dataset, CancellationToken ct) =>
        record.Find(dataset) is { } table && await transactions.ReadAsync(record, record.CommitsOf(dataset), ct) is { } commits
            ? SquashedCommit.Of(table, commits) : null;

    /// <summary>Writes a commit after a version, and notifies the subscribers. Returns false if another writer has come first.</summary>
    public async Task<bool> TryPublishAsync(TransactionRecord record, SquashedCommit commit, DeltaSnapshot table, CancellationToken ct)
    {
        if (commit.View is not null && !await new StagedViews(store, log).TryPublishAsync(commit, table, ct)) return false;
        var info = log.InfoOf(table, commit.Operation, record.Id) with { UserName = record.Owner };
        if (await log.TryWriteAsync(table.Dataset, table, info, commit.At(info.Timestamp!.Value), ct) is null) return false;
        CommitTracker.MarkCommitted();
        if (!commit.Drops) await SuccessMarkers.WriteAsync(store, table.Dataset, ct);
        return true;
    }

    /// <summary>Publishes the commit of a transaction that has decided so, unless somebody has done that.</summary>
    /// <returns>False if it is lost, because another engine, which knows no locks, has removed files that it replaces.</returns>
    public async Task<bool> PublishAsync(TransactionRecord record, SquashedCommit commit, CancellationToken ct)
    {
        while (await log.FindHeadAsync(commit.Table.Name, ct) is { } table && table.Metadata.Id == commit.Table.Id)
        {
            if (commit.Table.IsReserved)
            {
                await log.Reservations.PublishAsync(record, commit, table, ct);
                continue;
            }

            var since = await log.ActionsSinceAsync(table, commit.Table.Version, ct);
            if (since is null || since.Any(action => action.CommitInfo?.TxnId == record.Id)) break;
            if (IsLock(table) && await OwnerOfAsync(table, ct) != record.Id)
            {
                await WaitAsync(table.Dataset, ct);
                continue;
            }

            if (!commit.Replaced.TrueForAll(table.Files.ContainsKey)) return false;
            if (await TryPublishAsync(record, commit, table, ct)) break;
        }

        return true;
    }

    /// <summary>Whoever completes another's work may lack the rights for it, and must not pass on the policies of its own.</summary>
    public static void RunAsApp()
    {
        AccessContext.Leave();
        DataFlow.Leave();
        TransactionScope.Leave();
        CommitTracker.Start();
    }

    private async Task<string?> OwnerOfAsync(DeltaSnapshot locked, CancellationToken ct)
    {
        var id = (await log.ReadCommitAsync(locked, locked.Version, ct))?.FirstOrDefault()?.CommitInfo?.TxnId ?? "";
        return id.StartsWith(LockPrefix, StringComparison.Ordinal) && TransactionScope.IsId(id[LockPrefix.Length..])
            ? id[LockPrefix.Length..] : null;
    }
}
