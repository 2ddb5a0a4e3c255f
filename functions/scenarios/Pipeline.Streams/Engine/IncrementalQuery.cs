using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// Runs an <see cref="IncrementalPlan"/> over the states of running totals. Its inputs and intermediate results are not checkpointed: a
/// new task builds them once, and compares the outcome with the result that was emitted.
/// </summary>
internal sealed class IncrementalQuery(DuckDbSession session, MaintainedPlan plan, WindowState state, StreamTaskOptions options)
{
    // Below this, neither the space of deleted rows nor the size of a change is a reason to build everything again.
    private const long FewRows = 50_000;

    // Totals of this size are built again if half as many states have come: that takes fewer statements, and leaves no deleted rows.
    private const long SomeTotals = 500;

    private readonly IncrementalPlan _plan = plan.Incremental;
    private readonly WindowedPlan _totals = plan.State;
    private (long Revision, long Merges)? _built;
    private long _rows;
    private long _replaced;
    private (long Total, long Last) _applied;
    private bool _mustEmit;
    private long _updatedAt;

    /// <summary>The result as it was last emitted.</summary>
    public ResultTable Result { get; } = new(session, plan.Result);

    /// <summary>Whether the next output may be a part of a large result.</summary>
    public bool AllowsPart { get; set; }

    /// <summary>Whether somebody waits for each output, so that a small result is computed whole: that takes half the statements.</summary>
    public bool RebuildsFewRows { get; set; }

    /// <summary>Whether the last output has only the rows of the sinks' keys that changed.</summary>
    public bool IsPart { get; private set; }

    /// <summary>Whether a stored row lacks a value that its source left out; null before the first update.</summary>
    public bool? HasIncompleteRows { get; private set; }

    /// <summary>The rows of the last output.</summary>
    public string LatestSql => IsPart ? ResultTable.PartSql : WholeSql;

    private string WholeSql => _plan.IsOrdered ? AtClock(_plan.ResultSql) : $"{ResultTable.AllSql} ORDER BY ALL";

    /// <summary>The rows that it replaces.</summary>
    public string FormerSql => Result.Before(IsPart ? ResultTable.PartSql : ResultTable.AllSql);

    /// <summary>Whether the pending changes are under 1 % of those that the last update applied.</summary>
    public bool HasFewChanges => state.Added > _applied.Total && (state.Added - _applied.Total) * 100 < _applied.Last;

    /// <summary>Has everything computed again, as after a change of a reference table.</summary>
    public void Invalidate()
    {
        _built = null;
        if (state.Rows > 0) state.Correct();
    }

    /// <summary>Sets the value of now(), and returns whether that may change the result.</summary>
    public bool AdvanceClock(long now)
    {
        if (_plan.ClockChanges.Count == 0) return false;
        state.Clock = Math.Max(state.Clock, now);
        var isChanged = _built is null ? state.Rows + Result.Rows > 0
            : _plan.ClockChanges.Any(sql => session.Count($"({AtClock(sql)} LIMIT 1)") > 0);
        if (isChanged) state.Correct();
        return isChanged;
    }

    /// <summary>Whether the result changes with the clock.</summary>
    public bool ReadsClock => _plan.ClockChanges.Count > 0;

    /// <summary>Has the next update emit the result even if it has not changed.</summary>
    public void Repeat() => _mustEmit = true;

    /// <summary>Brings the result up to date.</summary>
    public WindowResults Close(long watermark, CancellationToken cancellationToken)
    {
        var emits = _mustEmit || state.Closed.Revision > state.Position.Revision;
        var isDue = state.Revision > state.Position.Revision || (state.Position.Watermark < 0 && state.Rows > 0);
        state.Closed = (Math.Max(Math.Max(watermark, 0), state.Closed.Watermark), state.Revision);
        // A partition that never had a row must not emit the one row of an aggregate.
        if (!emits && (!isDue || (state.Rows == 0 && Result.Rows == 0 && _built is null)))
            return WindowResults.None;
        var changes = TryUpdate(cancellationToken) ? Result.Apply(AtClock(_plan.ChangesSql), cancellationToken) : Build(cancellationToken);
        _updatedAt = state.Clock;
        _applied = (state.Added, _built is null ? state.Rows : state.Added - _applied.Total);
        (_built, _mustEmit) = ((state.Revision, state.Merges), false);
        if (changes == 0 && !emits)
            return WindowResults.None;
        IsPart = AllowsPart && !emits && Result.Rows > options.MaxWholeResult;
        var rows = IsPart ? Result.SelectPart(options.SinkKeys, cancellationToken) : Result.Rows;
        return new WindowResults([new WindowResult(0, 0, state.Revision, 0, rows)], rows);
    }

    private static string Changed(CurrentRows input) => $"{input.Table}_keys";

    private static string SameKeys(CurrentRows input, Func<(string Row, string State), string> column) => string.Join(" AND ",
        input.Keys.Select(key => $"r.{column(key)} {(input.HasNullKeys ? "IS NOT DISTINCT FROM" : "=")} k.{key.State}"));

    private string AtClock(string sql) => TemporalFilter.Fill(sql, _updatedAt, state.Clock);

    private long Build(CancellationToken cancellationToken)
    {
        (_rows, _replaced) = (0, 0);
        foreach (var input in _plan.Inputs)
            _rows += session.Create(input.Table, RowsOf(input, state.TotalsSql), cancellationToken);
        foreach (var statement in _plan.Build)
            session.Run(AtClock(statement), cancellationToken);
        FindIncompleteRows(input => input.Table);
        return Result.Replace(AtClock(_plan.ResultSql), cancellationToken);
    }

    private bool TryUpdate(CancellationToken cancellationToken)
    {
        if (_totals.Table is null && _rows is >= SomeTotals and < FewRows && 2 * (state.Added - _applied.Total) > _rows) return false;
        if (RebuildsFewRows && _rows < SomeTotals && state.Rows < 10 * SomeTotals) return false;
        // A merge drops the events that have left a top N.
        if (_built is not var (revision, merges) || _plan.Inputs.Any(input => input.Keys.Count == 0)
            || (merges != state.Merges && _totals.Table?.Needed.Count > 0) || _replaced > Math.Max(FewRows, _rows))
            return false;
        var changed = _plan.Inputs.Select(input => session.Create(Changed(input), ChangedSql(input, revision), cancellationToken)).ToList();
        if (changed.Sum() > Math.Max(FewRows, _rows / 2))
            return false;
        foreach (var (input, keys) in _plan.Inputs.Zip(changed))
            Update(input, keys, cancellationToken);
        foreach (var step in _plan.Update.Where(step => step.UnlessEmpty is not { } table || session.Count(table) > 0))
            session.Run(AtClock(step.Sql), cancellationToken);
        FindIncompleteRows(input => HasIncompleteRows == true ? input.Table : $"(FROM {input.Changes} WHERE {IncrementalPlan.Weight} > 0)");
        return true;
    }

    private string ChangedSql(CurrentRows input, long revision)
    {
        var keys = string.Join(", ", input.Keys.Select(key => key.State));
        var sql = $"SELECT DISTINCT {keys} FROM {WindowSql.State} "
            + $"WHERE {WindowSql.Revision} > {SqlText.Number(revision)} AND {input.States}";
        return _totals.Ttl is not { } ttl ? sql : $"{sql} UNION SELECT {keys} FROM {input.Table} "
            + $"WHERE {TableState.UpdatedAt} <= {SqlText.Number(Math.Max(0, state.Position.Expired) - ttl)}";
    }

    private void Update(CurrentRows input, long keys, CancellationToken cancellationToken)
    {
        const string Weight = IncrementalPlan.Weight;
        var states = $"(SELECT r.* FROM {state.TotalsSql} r SEMI JOIN {Changed(input)} k ON {SameKeys(input, key => key.State)})";
        var isChanged = SameKeys(input, key => key.Row);
        var both = $"SELECT *, 1 AS {Weight} FROM ({RowsOf(input, states)}) "
            + $"UNION ALL SELECT r.*, -1 FROM {input.Table} r SEMI JOIN {Changed(input)} k ON {isChanged}";
        if (session.Create(input.Changes, keys == 0 ? $"SELECT *, 1 AS {Weight} FROM {input.Table} LIMIT 0" : both, cancellationToken) == 0)
            return;
        var removed = session.Run($"DELETE FROM {input.Table} r USING {Changed(input)} k WHERE {isChanged}", cancellationToken);
        var added = session.Run(
            $"INSERT INTO {input.Table} SELECT * EXCLUDE ({Weight}) FROM {input.Changes} WHERE {Weight} > 0", cancellationToken);
        (_rows, _replaced) = (_rows + added - removed, _replaced + Math.Max(removed, added / 2));
    }

    private string RowsOf(CurrentRows input, string states)
    {
        var block = _totals.Table is null ? state.BlockSql(states) : $"FROM {states}";
        return $"WITH {_totals.Block} AS NOT MATERIALIZED ({block}) SELECT * FROM ({input.Sql})";
    }

    private void FindIncompleteRows(Func<CurrentRows, string> rows) => HasIncompleteRows = _plan.Inputs.Any(input =>
        input.IsIncomplete.Length > 0 && session.Count($"(FROM {rows(input)} WHERE {input.IsIncomplete} LIMIT 1)") > 0);
}
