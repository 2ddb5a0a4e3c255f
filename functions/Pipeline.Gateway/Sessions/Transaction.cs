namespace Pipeline.Gateway;

/// <summary>
/// The transaction that a client believes it is in. Each statement commits by itself, so this only counts what a rollback would have to
/// undo. As in PostgreSQL, no statement runs between an error and the end of the transaction.
/// </summary>
internal sealed class Transaction(SessionSettings settings)
{
    private const int MaxSavepoints = 10_000;

    private readonly List<(string Name, int Writes, SessionSettings.Snapshot Settings)> _savepoints = [];
    private SessionSettings.Snapshot? _settingsAtStart;
    private PgException? _firstError;
    private int _writes;

    /// <summary>I outside a transaction, T in one, E in a failed one.</summary>
    public char Status { get; private set; } = 'I';

    /// <summary>Null for the session's default.</summary>
    public bool? IsReadOnly { get; set; }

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

    public void CountWrite() => _writes++;

    /// <summary>Notes an error. Returns a warning if PostgreSQL would now undo statements.</summary>
    public string? Fail(PgException error)
    {
        var warning = _writes == 0 ? null : $"{Committed(_writes)} before this error.";
        if (error.State == SqlState.CompletionUnknown) _writes++;
        if (Status != 'T') return warning;
        Status = 'E';
        _firstError = error;
        return warning;
    }

    public void Commit()
    {
        (Status, IsReadOnly, _writes) = ('I', null, 0);
        _savepoints.Clear();
        _settingsAtStart = null;
        _firstError = null;
        settings.EndTransaction();
    }

    /// <exception cref="PgException">There are writes. The transaction ends anyway.</exception>
    public void Rollback()
    {
        var error = _writes > 0 ? CannotUndo(_writes) : null;
        settings.State = _settingsAtStart ?? settings.State;
        Commit();
        if (error is not null) throw error;
    }

    public void Save(string name)
    {
        if (Status == 'I') throw new PgException(SqlState.NoTransaction, "SAVEPOINT needs a transaction. Start one with BEGIN.");
        if (_savepoints.Count == MaxSavepoints) throw new PgException(SqlState.LimitExceeded, "There are too many savepoints.");
        _savepoints.Add((name, _writes, settings.State));
    }

    public void Release(string name) => Truncate(IndexOf(name));

    public void RollbackTo(string name)
    {
        Truncate(IndexOf(name) + 1);
        if (_writes > _savepoints[^1].Writes) throw CannotUndo(_writes - _savepoints[^1].Writes);
        settings.State = _savepoints[^1].Settings;
        _firstError = null;
        Status = 'T';
    }

    // A driver rolls back after an error, and then reports only what the rollback raised.
    private PgException CannotUndo(int writes)
    {
        var message = $"ROLLBACK cannot undo changes: {Committed(writes)} already. "
            + "Each statement commits by itself. To go back, use 'pipeline datasets restore'.";
        if (_firstError is null) return PgException.Unsupported(message);
        // On a write conflict, a client would run the committed statements again.
        var state = _firstError.State == SqlState.WriteConflict ? SqlState.NotSupported : _firstError.State;
        return new PgException(state, $"{_firstError.Message}\n{message}");
    }

    private static string Committed(int writes) => writes == 1 ? "1 statement has committed" : $"{writes} statements have committed";

    private void Truncate(int count) => _savepoints.RemoveRange(count, _savepoints.Count - count);

    private int IndexOf(string name) => _savepoints.FindLastIndex(savepoint => savepoint.Name == name) is >= 0 and var index ? index
        : throw new PgException(SqlState.UnknownSavepoint, $"There is no savepoint \"{name}\".");
}
