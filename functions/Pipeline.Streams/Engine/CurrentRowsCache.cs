using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// Maintains the <see cref="CurrentRows"/> of a changing table. They are not checkpointed: a new task computes them once.
/// </summary>
internal sealed class CurrentRowsCache
{
    private const string Changed = SplitNames.Prefix + "changed";
    private const long FewRows = 100_000;

    private readonly DuckDbSession _session;
    private readonly WindowedPlan _plan;
    private readonly CurrentRows _rows;
    private readonly WindowState _state;
    private bool _isFilled;
    private long _count;

    // Deleted rows take their place in the table until it is created again.
    private long _deleted;

    /// <summary>Creates the empty table. The plan's block must exist.</summary>
    public CurrentRowsCache(DuckDbSession session, WindowedPlan plan, WindowState state)
    {
        (_session, _plan, _rows, _state) = (session, plan, plan.Current!, state);
        session.Execute($"CREATE TABLE {CurrentRows.Table} AS {_rows.Sql}");
        session.Execute($"CREATE TABLE {Changed} AS {SqlText.EmptySelect(plan.StateColumns.Where(c => plan.Keys.Contains(c.Name)))}");
    }

    /// <summary>Replaces the rows of the keys that have changed since the totals were last emitted.</summary>
    /// <param name="fillBlock">Puts states into the plan's block, and returns their number.</param>
    /// <param name="cancellationToken">Interrupts the work; the task must then be discarded.</param>
    /// <returns>How many states were read.</returns>
    public long Update(Func<string, long> fillBlock, CancellationToken cancellationToken)
    {
        // In a table, so that DuckDB knows how few they are and hashes them, not the states.
        Run($"INSERT INTO {Changed} SELECT DISTINCT {string.Join(", ", _plan.Keys)} FROM {WindowSql.State} "
            + $"WHERE {WindowSql.Revision} > {SqlText.Number(_isFilled ? _state.Position.Revision : long.MaxValue)}", cancellationToken);
        var states = fillBlock(_isFilled
            ? $"(SELECT s.* FROM {_state.TotalsSql} s SEMI JOIN {Changed} c ON {SameKeys("s", _plan.Keys)})"
            : _state.TotalsSql);
        if (_isFilled) Delete($"USING {Changed} c WHERE {SameKeys("r", _rows.Keys)}", cancellationToken);
        if (_isFilled && _plan.Ttl is { } ttl)
            Delete($"WHERE epoch_us({EventBatch.EnqueuedTimeColumn}) + {SqlText.Number(ttl)} "
                + $"<= {SqlText.Number(Math.Max(0, _state.Position.Expired))}", cancellationToken);
        _count += Run($"INSERT INTO {CurrentRows.Table} {_rows.Sql}", cancellationToken);
        Run($"TRUNCATE {Changed}", cancellationToken);
        _isFilled = true;
        if (_deleted > Math.Max(FewRows, _count))
        {
            _session.Execute($"CREATE OR REPLACE TABLE {CurrentRows.Table} AS FROM {CurrentRows.Table}");
            _deleted = 0;
        }

        return states;
    }

    private void Delete(string clauses, CancellationToken cancellationToken)
    {
        var rows = Run($"DELETE FROM {CurrentRows.Table} r {clauses}", cancellationToken);
        (_count, _deleted) = (_count - rows, _deleted + rows);
    }

    private long Run(string sql, CancellationToken cancellationToken)
    {
        using var statement = _session.Prepare(sql);
        return statement.Run(cancellationToken);
    }

    private string SameKeys(string table, IReadOnlyList<string> columns) =>
        string.Join(" AND ", columns.Zip(_plan.Keys, (column, key) => $"{table}.{SqlText.Name(column)} IS NOT DISTINCT FROM c.{key}"));
}
