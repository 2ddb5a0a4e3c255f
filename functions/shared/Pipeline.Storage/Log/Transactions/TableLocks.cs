namespace Pipeline.Storage;

/// <summary>
/// Resolves the names that other transactions hold. Whoever reads a prepared or reserved name asks the transaction's record, and completes
/// or aborts a commit whose host has died.
/// </summary>
/// <param name="log">The <see cref="DeltaLog.OfApp">app's log</see>, as the reader may lack the rights for another's work.</param>
internal sealed class TableLocks(DeltaLog log)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(50);

    private readonly TransactionStore _transactions = log.Transactions;
    private readonly TransactionPublisher _publisher = new(log);

    /// <summary>The state after any recovery. A name stays prepared while its transaction has not decided.</summary>
    public async Task<NameState> ResolveLockAsync(NameState state, CancellationToken ct)
    {
        while (state is NameState.Prepared { Version: var table } locked)
        {
            var record = await FindHolderAsync(locked, ct);
            if (record is not null && _transactions.IsCommitting(record)) break;
            if (record is { State: TransactionState.Committing })
                await _transactions.TryWriteAsync(record with { State = TransactionState.Aborted }, ct);
            else if (record is { State: TransactionState.Committed }
                && await _transactions.SquashAsync(record, table.Dataset, ct) is { } commit)
                await _publisher.TryPublishAsync(record, commit, table, ct);
            else
                await log.Transitions.TryRollBackAsync(locked, ct);
            state = await log.FindStoredStateAsync(table.Dataset, ct);
        }

        return state;
    }

    /// <summary>The state after any recovery. A name stays reserved unless its transaction has decided to commit.</summary>
    public async Task<NameState> ResolveReservationAsync(NameState.Reserved reserved, CancellationToken ct)
    {
        var name = reserved.Version.Dataset;
        var record = await _transactions.FindAsync(reserved.Holder, ct);
        if (record is { State: not TransactionState.Committed }) return reserved;
        if (record is not null && await _transactions.SquashAsync(record, name, ct) is { } commit)
            await _publisher.PublishAsync(record, commit, ct);
        return await log.FindStoredStateAsync(name, ct);
    }

    /// <summary>The last version in a log, as soon as that is no lock.</summary>
    public async Task<DeltaSnapshot?> WaitAsync(string dataset, CancellationToken ct)
    {
        while (true)
        {
            var state = await ResolveLockAsync(await log.FindStoredStateAsync(dataset, ct), ct);
            if (state is not NameState.Prepared) return state.Last;
            await Backoff.WaitAsync(s_pollInterval, ct);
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
        if (table?.State is not NameState.Prepared locked) return table;
        var record = await FindHolderAsync(locked, ct);
        var changesAllItReads = record is not null && record.Reads.All(read => record.Find(read.Name) is not null);
        return changesAllItReads ? table : await WaitAsync(table.Dataset, ct);
    }

    private async Task<TransactionRecord?> FindHolderAsync(NameState.Prepared locked, CancellationToken ct) =>
        await log.Transitions.HolderOfAsync(locked, ct) is { } id ? await _transactions.FindAsync(id, ct) : null;
}
