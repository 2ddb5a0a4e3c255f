namespace Pipeline.Gateway;

/// <summary>
/// A client's transaction: from BEGIN to its end, or the statements up to one Sync. The app stages a change or refuses it. With autocommit,
/// some commit at once, and this counts them. As in PostgreSQL, no statement runs between an error and the end.
/// </summary>
internal sealed class Transaction(QueryApi api, SessionSettings settings)
{
    private const int MaxSavepoints = 10_000;

    private readonly List<Savepoint> _savepoints = [];
    private SessionSettings.Snapshot? _settingsAtStart;
    private PgException? _firstError;
    private bool _hasFailedWithoutBegin;
    private int _committed;

    /// <summary>I outside a transaction block, T in one, E in a failed one.</summary>
    public char Status { get; private set; } = 'I';

    /// <summary>Null for the session's default.</summary>
    public bool? IsReadOnly { get; set; }

    /// <summary>Whether another statement follows before the next Sync. If not, a first write needs no staging.</summary>
    public bool HasMoreStatements { get; set; }

    /// <summary>The number of statements that wait for the commit.</summary>
    public int Staged { get; private set; }

    public void EnsureUsable()
    {
        if (_firstError is null) return;
        throw new PgException(
            SqlState.FailedTransaction, $"The transaction has failed. End it with ROLLBACK. Its first error: {_firstError.Message}");
    }

    public void Begin()
    {
        _settingsAtStart ??= settings.State;
        Status = 'T';
    }

    /// <summary>Runs a query. The app begins a transaction for it only if it locks what it reads.</summary>
    public Task<Stream> QueryAsync(AppSql sql, CancellationToken ct) => RunAsync(mayBegin: true, () => api.QueryAsync(sql, ct));

    /// <summary>Runs a statement that changes data, and returns the numbers of its result by column.</summary>
    /// <param name="sql">The statement.</param>
    /// <param name="lasts">Whether it has an effect that others see.</param>
    /// <param name="ct">Cancels it.</param>
    public async Task<IReadOnlyDictionary<string, long>> WriteAsync(AppSql sql, bool lasts, CancellationToken ct)
    {
        var isAlone = Status == 'I' && !HasMoreStatements && api.Transaction is null;
        IReadOnlyDictionary<string, long> counts;
        try
        {
            counts = await RunAsync(mayBegin: !isAlone, () => api.WriteAsync(sql, ct));
        }
        catch (PgException e) when (isAlone && settings.HigherIsolation is not null && e.State == SqlState.ActiveTransaction)
        {
            // Only the session's isolation level has put it into a transaction.
            counts = await api.WriteAsync(sql with { IsOutsideTransaction = true }, ct);
        }

        if (api.WasStaged) Staged++;
        else if (lasts) _committed++;
        if (!api.WasStaged && lasts && api.HasTransactions && Status == 'T')
            api.Warnings.Enqueue("This statement has committed at once, and a ROLLBACK will not undo it.");
        return counts;
    }

    /// <summary>Notes an error. Returns a warning if PostgreSQL would now undo statements that have committed.</summary>
    public string? Fail(PgException error)
    {
        var warning = _committed == 0 ? null : $"{Committed(_committed)} before this error.";
        if (error.State == SqlState.CompletionUnknown) _committed++;
        _hasFailedWithoutBegin = Status == 'I';
        if (Status != 'T') return warning;
        Status = 'E';
        _firstError = error;
        return warning;
    }

    /// <summary>Ends the statements of one round of messages, unless a BEGIN has come.</summary>
    /// <inheritdoc cref="CommitAsync" path="/exception"/>
    public async Task SyncAsync()
    {
        HasMoreStatements = false;
        if (Status != 'I') return;
        if (_hasFailedWithoutBegin) await DiscardStagedAsync();
        await CommitAsync();
    }

    /// <exception cref="PgException">The commit has failed. The transaction ends anyway.</exception>
    public async Task CommitAsync()
    {
        try
        {
            await CommitStagedAsync();
        }
        catch (PgException e) when (_committed > 0 && e.State == SqlState.WriteConflict)
        {
            throw new PgException(SqlState.NotSupported, $"{e.Message}\n{Committed(_committed)} already, as no transaction can hold them.");
        }
        finally
        {
            End();
        }
    }

    /// <exception cref="PgException">Statements have committed. The transaction ends anyway.</exception>
    public async Task RollbackAsync()
    {
        var error = _committed > 0 ? CannotUndo(_committed) : null;
        await DiscardStagedAsync();
        settings.State = _settingsAtStart ?? settings.State;
        End();
        if (error is not null) throw error;
    }

    /// <summary>Drops the staged changes. If the app does not answer, they expire there.</summary>
    public async Task DiscardStagedAsync()
    {
        if (TakeStaged() is { } id) await api.ControlAsync(id, "ROLLBACK").ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task SaveAsync(string name, CancellationToken ct)
    {
        if (Status == 'I') throw new PgException(SqlState.NoTransaction, "SAVEPOINT needs a transaction. Start one with BEGIN.");
        if (_savepoints.Count == MaxSavepoints) throw new PgException(SqlState.LimitExceeded, "There are too many savepoints.");
        // What is read after the savepoint stays locked when that is rolled back, so the app's transaction must begin before it.
        if (api.Transaction is null && settings.HigherIsolation is not null)
            await (await QueryAsync(AppSql.Generated("SELECT 1"), ct)).DisposeAsync();
        if (api.Transaction is { } id) await api.ControlAsync(id, $"SAVEPOINT s{_savepoints.Count}");
        _savepoints.Add(new Savepoint(name, _committed, Staged, api.Transaction, settings.State));
    }

    public async Task ReleaseAsync(string name)
    {
        var index = IndexOf(name);
        // The app knows only those from after its own transaction has begun.
        if (_savepoints.FindIndex(index, savepoint => savepoint.Transaction is not null) is >= 0 and var first)
            await api.ControlAsync(_savepoints[first].Transaction!, $"RELEASE s{first}");
        Truncate(index);
    }

    public async Task RollbackToAsync(string name)
    {
        Truncate(IndexOf(name) + 1);
        var savepoint = _savepoints[^1];
        if (_committed > savepoint.Committed) throw CannotUndo(_committed - savepoint.Committed);
        if (savepoint.Transaction is { } id) await api.ControlAsync(id, $"ROLLBACK TO s{_savepoints.Count - 1}");
        else await DiscardStagedAsync();
        Staged = savepoint.Staged;
        settings.State = savepoint.Settings;
        _firstError = null;
        Status = 'T';
    }

    private async Task<T> RunAsync<T>(bool mayBegin, Func<Task<T>> statement)
    {
        if (api.HasTransactions && (mayBegin || settings.HigherIsolation is not null)) api.Transaction ??= QueryApi.NewTransaction;
        settings.IsIsolationFixed = Status != 'I';
        try
        {
            return await statement();
        }
        finally
        {
            if (api.Transaction == QueryApi.NewTransaction) api.Transaction = null;
        }
    }

    private async Task CommitStagedAsync()
    {
        if (TakeStaged() is not { } id) return;
        try
        {
            await api.ControlAsync(id, "COMMIT");
        }
        catch (PgException e)
        {
            // The changes that its savepoints would go back to are gone.
            _savepoints.Clear();
            await api.ControlAsync(id, "ROLLBACK").ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (e.State is not (SqlState.Unavailable or SqlState.Internal)) throw;
            throw new PgException(SqlState.CompletionUnknown, $"{e.Message} The transaction may have committed: check a table's history.");
        }
    }

    private string? TakeStaged()
    {
        var id = api.Transaction;
        (api.Transaction, Staged) = (null, 0);
        return id;
    }

    private void End()
    {
        (Status, IsReadOnly, _committed, _hasFailedWithoutBegin) = ('I', null, 0, false);
        _savepoints.Clear();
        _settingsAtStart = null;
        _firstError = null;
        settings.EndTransaction();
    }

    // A driver rolls back after an error, and then reports only what the rollback raised.
    private PgException CannotUndo(int statements)
    {
        var reason = api.HasTransactions ? "A transaction holds only changes to tables, views and grants"
            : "Each statement commits by itself";
        var message = $"ROLLBACK cannot undo changes: {Committed(statements)} already. "
            + $"{reason}. To go back, use 'pipeline datasets restore'.";
        if (_firstError is null) return PgException.Unsupported(message);
        // On a write conflict, a client would run the committed statements again.
        var state = _firstError.State == SqlState.WriteConflict ? SqlState.NotSupported : _firstError.State;
        return new PgException(state, $"{_firstError.Message}\n{message}");
    }

    private static string Committed(int count) => count == 1 ? "1 statement has committed" : $"{count} statements have committed";

    private void Truncate(int count) => _savepoints.RemoveRange(count, _savepoints.Count - count);

    private int IndexOf(string name) => _savepoints.FindLastIndex(savepoint => savepoint.Name == name) is >= 0 and var index ? index
        : throw new PgException(SqlState.UnknownSavepoint, $"There is no savepoint \"{name}\".");

    private sealed record Savepoint(string Name, int Committed, int Staged, string? Transaction, SessionSettings.Snapshot Settings);
}
