namespace Pipeline.Storage;

/// <summary>
/// Locks the names without a table that a transaction changes: free ones, and those of plain views. A reservation is a log whose last
/// commit says that the log is being deleted. So others see the name as it was, and whatever a dead transaction leaves is removed like any
/// deletion. The next entry publishes the name.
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

    /// <summary>Appends what a transaction has made of a reserved name, unless somebody has done that.</summary>
    public async Task PublishAsync(TransactionRecord record, SquashedCommit commit, DeltaSnapshot reservation, CancellationToken ct)
    {
        var name = reservation.Dataset;
        if (!await new StagedViews(store, log).TryPublishAsync(commit, reservation, ct)) return;

        var info = log.InfoOf(reservation, commit.Operation, record.Id) with { UserName = record.Owner };
        // Version 1.4 put the history of a renamed table before its reservation.
        var earlier = reservation.Files.Values.ExceptBy(commit.Added.Select(file => file.Key), file => file.Key)
            .Select(file => TableCommitter.Removal(file, dataChange: true, info.Timestamp!.Value));
        var published = await log.TryWriteAsync(name, reservation, info, [.. commit.At(info.Timestamp!.Value), .. earlier], ct);
        if (published is null || commit.Drops) return;
        await new StagedViews(store, log).DeleteReplacedAsync(commit.Table, ct);
        await SuccessMarkers.WriteAsync(store, name, ct);
    }
}
