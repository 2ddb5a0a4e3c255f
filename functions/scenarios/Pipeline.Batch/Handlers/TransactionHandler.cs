using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs the statements that control a transaction, for requests and for scripts. They have no plan, and need no job.</summary>
internal sealed class TransactionHandler(BatchPublisher publisher, TransactionRecord record)
{
    private readonly Transactions _transactions = publisher.Tables.Transactions;

    /// <summary>Null for other SQL.</summary>
    /// <exception cref="SpecException">It is such a statement, but not a valid one.</exception>
    public static TransactionStatement? Parse(string sql)
    {
        try
        {
            return TransactionStatement.Parse(sql);
        }
        catch (SqlException e)
        {
            throw new SpecException("/query", e);
        }
    }

    /// <summary>Runs a statement after which the transaction is open, and returns its record.</summary>
    public Task<TransactionRecord> ApplyAsync(TransactionStatement statement, CancellationToken ct) => statement switch
    {
        TransactionStatement.Begin begin => SetModesAsync(begin.Modes, ct),
        TransactionStatement.SetModes { IsDefault: false } set => SetModesAsync(set.Modes, ct),
        TransactionStatement.Savepoint savepoint => _transactions.SaveAsync(record, savepoint.Name, ct),
        TransactionStatement.Release release => _transactions.ReleaseAsync(record, release.Name, ct),
        TransactionStatement.RollbackTo rollback => _transactions.RollBackToAsync(record, rollback.Name, ct),
        _ => throw new StorageException("Only a connection to --postgres-port has default modes. Write them after each BEGIN.")
        {
            Code = ErrorCodes.NotSupported,
        },
    };

    /// <summary>Commits it, and returns the warnings.</summary>
    public async Task<IReadOnlyList<string>> CommitAsync(CancellationToken ct)
    {
        var outcome = await _transactions.CommitAsync(record, ct);
        await publisher.Timings.CleanUpAsync(outcome.Dropped.Select(table => new DroppedRelation(table.Name, table.Id)), ct);
        return outcome.Warnings;
    }

    private Task<TransactionRecord> SetModesAsync(TransactionModes modes, CancellationToken ct)
    {
        var locksReads = modes.Isolation is { } level ? level != TransactionModes.ReadCommitted : record.LocksReads;
        if (locksReads != record.LocksReads && record is not { Commits: [], Reads: [], SavepointStack: [] })
            throw new StorageException("Set the isolation level before the first statement.") { Code = ErrorCodes.ActiveTransaction };
        return _transactions.WriteAsync(record with { LocksReads = locksReads, IsReadOnly = modes.IsReadOnly ?? record.IsReadOnly }, ct);
    }
}
