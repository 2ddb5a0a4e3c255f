namespace Pipeline.Gateway;

/// <summary>
/// The transaction that a client believes it is in. Each statement commits by itself, so this only counts what a rollback would have to
/// undo. As in PostgreSQL, no statement runs between an error and the end of the transaction.
/// </summary>
internal sealed class Transaction
{
    private const int MaxSavepoints = 10_000;

    private readonly List<(string Name, int Writes)> _savepoints = [];
    private int _writes;

    /// <summary>I outside a transaction, T in one, E in a failed one.</summary>
    public char Status { get; private set; } = 'I';

    /// <summary>Null for the session's default.</summary>
    public bool? IsReadOnly { get; set; }

    public void EnsureUsable()
    {
        if (Status == 'E') throw new PgException(SqlState.FailedTransaction, "The transaction has failed. End it with ROLLBACK.");
    }

    public void Begin() => Status = 'T';

    public void CountWrite() => _writes++;

    /// <summary>Notes an error. Returns a warning if PostgreSQL would now undo statements.</summary>
    public string? Fail(bool mayHaveCommitted)
    {
        var warning = _writes == 0 ? null : $"{Committed(_writes)} before this error.";
        if (mayHaveCommitted) _writes++;
        if (Status == 'T') Status = 'E';
        return warning;
    }

    public void Commit()
    {
        (Status, IsReadOnly, _writes) = ('I', null, 0);
        _savepoints.Clear();
    }

    /// <exception cref="PgException">There are writes. The transaction ends anyway.</exception>
    public void Rollback()
    {
        var writes = _writes;
        Commit();
        EnsureNone(writes);
    }

    public void Save(string name)
    {
        if (Status == 'I') throw new PgException(SqlState.NoTransaction, "SAVEPOINT needs a transaction. Start one with BEGIN.");
        if (_savepoints.Count == MaxSavepoints) throw new PgException(SqlState.LimitExceeded, "There are too many savepoints.");
        _savepoints.Add((name, _writes));
    }

    public void Release(string name) => Truncate(IndexOf(name));

    public void RollbackTo(string name)
    {
        Truncate(IndexOf(name) + 1);
        EnsureNone(_writes - _savepoints[^1].Writes);
        Status = 'T';
    }

    private static void EnsureNone(int writes)
    {
        if (writes > 0)
        {
            throw PgException.Unsupported($"ROLLBACK cannot undo changes: {Committed(writes)} already. "
                + "Each statement commits by itself. To go back, use 'pipeline datasets restore'.");
        }
    }

    private static string Committed(int writes) => writes == 1 ? "1 statement has committed" : $"{writes} statements have committed";

    private void Truncate(int count) => _savepoints.RemoveRange(count, _savepoints.Count - count);

    private int IndexOf(string name) => _savepoints.FindLastIndex(savepoint => savepoint.Name == name) is >= 0 and var index ? index
        : throw new PgException(SqlState.UnknownSavepoint, $"There is no savepoint \"{name}\".");
}
