using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>Runs the statements that control a session's transaction, and LOCK.</summary>
internal sealed class TransactionCommands(Session session)
{
    private readonly Transaction _transaction = session.Transaction;

    /// <summary>Returns the command tag; null for another statement.</summary>
    public async Task<string?> TryRunAsync(SqlTokenList sql, CancellationToken ct)
    {
        if (Parse(sql) is not { } statement) return null;
        if (statement is TransactionStatement.Commit or TransactionStatement.Rollback) return await EndAsync(statement);
        if (statement is not TransactionStatement.RollbackTo) _transaction.EnsureUsable();
        switch (statement)
        {
            case TransactionStatement.LockTables tables:
                return await LockAsync(tables, ct);
            case TransactionStatement.Begin begin:
                SetModes(begin.Modes);
                _transaction.Begin();
                break;
            case TransactionStatement.SetModes { IsDefault: true } set:
                SetDefaults(set.Modes);
                break;
            case TransactionStatement.SetModes set:
                SetModes(set.Modes);
                break;
            case TransactionStatement.Savepoint savepoint:
                await _transaction.SaveAsync(savepoint.Name, ct);
                break;
            case TransactionStatement.Release release:
                await _transaction.ReleaseAsync(release.Name);
                break;
            case TransactionStatement.RollbackTo rollback:
                if (_transaction.Staged > 0) session.Catalog.Invalidate();
                await _transaction.RollbackToAsync(rollback.Name);
                break;
        }

        return sql.Word(0) == "START" ? "START TRANSACTION" : sql.Word(0);
    }

    private static TransactionStatement? Parse(SqlTokenList sql)
    {
        try
        {
            return TransactionStatement.Parse(sql.ToString());
        }
        catch (SqlException e)
        {
            throw new PgException(e.Code == ErrorCodes.NotSupported ? SqlState.NotSupported : SqlState.Syntax, e.Reason);
        }
    }

    private async Task<string> EndAsync(TransactionStatement statement)
    {
        session.BeforeTransactionEnds();
        var commits = statement is TransactionStatement.Commit && _transaction.Status != 'E';
        await (commits ? _transaction.CommitAsync() : _transaction.RollbackAsync());
        return commits ? "COMMIT" : "ROLLBACK";
    }

    private void SetModes(TransactionModes modes)
    {
        if (modes.Isolation is { } level) session.Settings.Set(SessionSettings.Isolation, level);
        _transaction.IsReadOnly = modes.IsReadOnly ?? _transaction.IsReadOnly;
    }

    private void SetDefaults(TransactionModes modes)
    {
        if (modes.Isolation is { } level) session.Settings.Set(SessionSettings.DefaultIsolation, level);
        if (modes.IsReadOnly is { } isReadOnly) session.Settings.Set("default_transaction_read_only", isReadOnly ? "on" : "off");
    }

    private async Task<string> LockAsync(TransactionStatement.LockTables tables, CancellationToken ct)
    {
        if (!session.Api.HasTransactions)
            throw PgException.Unsupported("LOCK needs transactions, and each statement commits by itself here.");
        if (_transaction is { Status: 'I', HasMoreStatements: false })
            throw new PgException(SqlState.NoTransaction, "LOCK needs a transaction. Start one with BEGIN.");
        var query = new AppSql($"{tables.Query} FOR UPDATE", "postgres");
        await using var rows = await _transaction.QueryAsync(query, ct);
        return "LOCK TABLE";
    }
}
