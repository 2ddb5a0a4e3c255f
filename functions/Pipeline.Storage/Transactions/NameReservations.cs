namespace Pipeline.Storage;

/// <summary>
/// Locks the names without a table that a transaction changes: free ones, and those of plain views. A reservation is a log whose last
/// commit says that the log is being deleted. So others see the name as it was, and whatever a dead transaction leaves is removed like any
/// deletion. Replacing that commit publishes the name.
/// </summary>
internal sealed class NameReservations(IObjectStore store, DeltaLog log, TransactionStore transactions)
{
    private const string Setting = "pipeline.reservedBy";

    /// <summary>The transaction that has written a version as a reservation; null for other versions.</summary>
    public static string? HolderOf(DeltaSnapshot table) =>
        table.IsDeleted && !ConnectedName.Is(table.Dataset)
        && table.Metadata.Configuration.GetValueOrDefault(Setting) is { } id && TransactionScope.IsId(id) ? id : null;

    /// <summary>Whether a version is a reservation of the current transaction.</summary>
    public static bool IsOwn(DeltaSnapshot table) => HolderOf(table) is { } holder && holder == TransactionScope.Current?.Id;

    /// <summary>Reserves a name that has no log for the current transaction. Returns null if another writer has come first.</summary>
    public Task<DeltaSnapshot?> TryReserveAsync(string name, CancellationToken ct) => log.TryWriteAsync(
        name, null, log.InfoOf(null, "PREPARE"), TableDeletion.Actions(DeletionScope.Log, (Setting, TransactionScope.Current!.Id)), ct);

    /// <summary>Ends the transaction that holds a reservation, so that another writer can have the name.</summary>
    /// <param name="reservation">The reservation.</param>
    /// <param name="isRecent">Whether it was written within the last minute.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">That transaction is not idle.</exception>
    public async Task RevokeAsync(DeltaSnapshot reservation, bool isRecent, CancellationToken ct)
    {
        var record = await transactions.FindAsync(HolderOf(reservation)!, ct);
        if (record is null or { State: TransactionState.Aborted }) return;
        var isIdle = record.State != TransactionState.Committed && !isRecent && !transactions.IsActive(record);
        if (isIdle && await transactions.TryWriteAsync(record with { State = TransactionState.Aborted }, ct) is not null) return;
        throw new StorageException($"Write conflict: an open transaction has created or changed '{reservation.Dataset}'. "
            + "Retry when it has ended, or has been idle for a minute.")
        {
            Code = ErrorCodes.WriteConflict,
            MayHeal = true,
        };
    }

    /// <summary>Replaces a reservation by what its transaction has made of the name, unless somebody has done that.</summary>
    public async Task PublishAsync(TransactionRecord record, SquashedCommit commit, DeltaSnapshot reservation, CancellationToken ct)
    {
        var name = reservation.Dataset;
        var stored = await store.FindAsync(DatasetFolders.Container, DeltaPath.Commit(name, reservation.Version), ct);
        if (stored is null || !await new StagedViews(store, log).TryPublishAsync(commit, reservation, ct)) return;

        var actions = ActionsOf(commit, reservation);
        var changesHistory = reservation.Files.Count > 0 && actions.Exists(action => action is not { Add: null, Remove: null });
        var info = log.InfoOf(reservation, changesHistory ? "MERGE" : commit.Operation, record.Id) with { UserName = record.Owner };
        using var lines = new MemoryStream(DeltaAction.Write(
            [new DeltaAction { CommitInfo = info }, .. (commit with { Actions = actions }).At(info.Timestamp!.Value)]));
        try
        {
            await store.WriteAsync(DatasetFolders.Container, stored.Path, lines, WriteCondition.IfMatch(stored.ETag), ct);
        }
        catch (ConditionFailedException)
        {
            return;
        }

        log.Forget(name);
        if (commit.Drops) return;
        if (commit.Table.View is not null) await store.DeleteAsync(DatasetFolders.Container, ViewFiles.PathOf(name), ct);
        await SuccessMarkers.WriteAsync(store, name, ct);
    }

    // The reservation of a renamed table follows its history, which has most of its files already.
    private static List<DeltaAction> ActionsOf(SquashedCommit commit, DeltaSnapshot reservation)
    {
        var live = commit.Added.Select(file => file.Key).ToHashSet();
        return
        [
            .. commit.Actions.Where(one => (one.Add?.Key ?? one.Remove?.Key) is not { } key || !reservation.Files.ContainsKey(key)),
            .. reservation.Files.Values.Where(file => !live.Contains(file.Key)).Select(file => TableCommitter.Removal(file, true, now: 0)),
        ];
    }
}
