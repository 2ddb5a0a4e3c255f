using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Turns the states of windows that are due into rows of the result.</summary>
internal sealed class WindowCloser : IDisposable
{
    /// <summary>The rows of the windows that were closed last: their window, and the result's columns by position.</summary>
    public const string Closed = SplitNames.Prefix + "closed";

    /// <summary>The rows that <see cref="Retract"/> found: the result's columns by position.</summary>
    public const string Retracted = SplitNames.Prefix + "retracted";

    private const string Units = SplitNames.Prefix + "units";
    private const string Row = SplitNames.Prefix + "row";
    private const string Rows = SplitNames.Prefix + "n";

    private readonly DuckDbSession _session;
    private readonly WindowState _state;
    private readonly StreamWindow _window;
    private readonly EmptyWindows? _empty;
    private readonly long _since;
    private readonly string _block;
    private readonly List<ColumnSchema> _result;
    private readonly string _names;
    private readonly string _finalSql;
    private PreparedSql _due;
    private bool _knowsLate;
    private readonly PreparedSql _final;
    private readonly PreparedSql _units;
    private readonly PreparedSql _readUnits;
    private readonly PreparedSql _count;
    private readonly ScratchTable _blockTable;
    private readonly ScratchTable _closedTable;
    private readonly ScratchTable _unitsTable;
    private bool _isEmpty = true;

    public WindowCloser(DuckDbSession session, StatePlan plan, StreamWindow window, WindowState state, long since)
    {
        (_session, _state, _window, _since) = (session, state, window, since);
        var windowed = plan.State;
        (_block, _finalSql) = (windowed.Block, windowed.FinalSql);
        _empty = windowed.EmptyStateSql is null ? null : new EmptyWindows(session, windowed, window, state, since);
        // A table cannot hold a tuple, which sinks get as a string anyway.
        _result = [.. ParquetCarrier.WithStoredNames(plan.Result).Select((column, i) => column with { Name = SplitNames.Column(i) })];
        _names = string.Join(", ", _result.Select(column => column.Name));
        IReadOnlyList<ColumnSchema> unit = [new(WindowSql.Start, "BIGINT"), new(WindowSql.End, "BIGINT"), new(WindowSql.Revision, "BIGINT")];
        Create(_block, [.. windowed.BlockColumns, new(SplitNames.Order, "HUGEINT"), .. unit]);
        Create(Closed, [new(Row, "BIGINT"), unit[0], unit[1], .. _result]);
        Create(Units, [.. unit, new(Rows, "BIGINT")]);
        _due = session.Prepare(InsertBlock(state.Sql.Due));
        _final = session.Prepare($"INSERT INTO {Closed} SELECT row_number() OVER () - 1, epoch_us({WindowedPlan.Start}), epoch_us({WindowedPlan.End}), {_names} FROM ({windowed.FinalSql})");
        _units = session.Prepare(
            $"INSERT INTO {Units} SELECT b.*, coalesce(c.{Rows}, 0) FROM (SELECT {WindowSql.Start}, {WindowSql.End}, max({WindowSql.Revision}) FROM {_block} GROUP BY ALL) b "
            + $"LEFT JOIN (SELECT {WindowSql.Start}, {WindowSql.End}, count(*) AS {Rows} FROM {Closed} GROUP BY ALL) c USING ({WindowSql.Start}, {WindowSql.End})");
        _readUnits = session.Prepare($"SELECT * FROM {Units}");
        _count = session.Prepare($"SELECT {WindowSql.Start}, {WindowSql.End}, 0::BIGINT, count(*) FROM {Closed} GROUP BY ALL");
        (_blockTable, _closedTable, _unitsTable) = (new(session, _block), new(session, Closed), new(session, Units));
    }

    /// <summary>The rows of closed windows from the first value on and before the second: a query that gives the result's columns by position.</summary>
    public string RowsSql => $"SELECT {_names} FROM {Closed} WHERE {Row} >= {StatementValues.First} AND {Row} < {StatementValues.Second} ORDER BY {Row}";

    /// <summary>Closes the windows that are complete by a watermark, and again those that have been corrected.</summary>
    public WindowResults Close(long watermark, CancellationToken cancellationToken)
    {
        var last = _state.Position;
        var corrected = _state.Revision > last.Revision;
        watermark = IsTotal ? Math.Max(Math.Max(watermark, 0), _state.Closed.Watermark) : _window.ClosingAt(watermark);
        if (!_isEmpty)
        {
            _closedTable.Clear();
            _isEmpty = true;
        }

        // Windows were closed ahead of the events. Their corrections wait until one of those windows is complete.
        if (watermark < _state.Closed.Watermark)
        {
            if (!_state.HasCompleteCorrection(watermark)) return WindowResults.None;
            watermark = _state.Closed.Watermark;
        }

        var results = WindowResults.None;
        if (corrected || ((_state.Rows > 0 || last.FirstPane is not null) && _window.EndsBetween(last.Watermark, watermark)))
        {
            var parameters = _state.Sql.DueParameters(last.Watermark, watermark);
            // Totals whose rows have all gone are emitted without rows.
            var former = !corrected ? [] : _window.Kind == StreamWindowKind.Session ? FormerSessions(last) : IsTotal ? [(0, 0)] : [];
            var states = InsertBlock(corrected, last, parameters, cancellationToken);
            var empty = IsTotal ? _empty?.Fill(former, cancellationToken) : _empty?.Fill(last.Watermark, watermark, cancellationToken);
            if (states + (empty ?? 0) > 0 || former.Count > 0)
            {
                _isEmpty = false;
                _final.Run(cancellationToken);
                // Where nothing was ever corrected, the rows say all: windows without any are not given out.
                var hasRevisions = _state.Revision > 0 && !IsTotal;
                if (hasRevisions) _units.Run(cancellationToken);
                results = Read(hasRevisions ? _readUnits : _count, former, cancellationToken);
                if (hasRevisions) _unitsTable.Clear();
                _blockTable.Clear();
            }
        }

        _state.Closed = (watermark, _state.Revision);
        return results;
    }

    /// <summary>
    /// Finds the rows that the windows which were closed last had before their correction, and no longer have. They are computed again from
    /// the states of earlier revisions, so nothing is stored for them. Call it before the position moves.
    /// </summary>
    /// <returns>How many rows <see cref="Retracted"/> has.</returns>
    public long Retract(WindowResults closed, CancellationToken cancellationToken)
    {
        var last = _state.Position;
        List<(long, long)> windows =
            [.. closed.Windows.Where(w => w.Revision > 0 && w.End <= last.Watermark).Select(w => (w.Start, w.End))];
        if (windows.Count == 0) return 0;
        _session.Run(
            InsertBlock(_state.Sql.Emitted(last, windows)), cancellationToken, _state.Sql.DueParameters(last.Horizon, last.Watermark));
        _empty?.Fill(windows, cancellationToken);
        _session.Execute($"DROP TABLE IF EXISTS {Retracted}");
        var typed = string.Join(", ", _result.Select(column => $"CAST({column.Name} AS {column.Type}) AS {column.Name}"));
        var rows =
            _session.Create(Retracted, $"SELECT {typed} FROM ({_finalSql}) EXCEPT SELECT {_names} FROM {Closed}", cancellationToken);
        _blockTable.Clear();
        return rows;
    }

    public void Dispose()
    {
        foreach (var statement in (IDisposable[])[_due, _final, _units, _readUnits, _count, _blockTable, _closedTable, _unitsTable])
            statement.Dispose();
    }

    private bool IsTotal => _window.Kind == StreamWindowKind.Always;

    private long InsertBlock(bool corrected, StreamPosition last, long[] parameters, CancellationToken cancellationToken)
    {
        if (!corrected && !IsTotal)
        {
            if (_knowsLate != _state.Sql.HasLate)
            {
                _due.Dispose();
                _due = _session.Prepare(InsertBlock(_state.Sql.Due));
                _knowsLate = _state.Sql.HasLate;
            }

            return _state.Due = _due.Run(cancellationToken, parameters);
        }

        return _session.Run(InsertBlock(IsTotal ? _state.TotalsSql : _state.Sql.DueOrCorrected(last)), cancellationToken, parameters);
    }

    private string InsertBlock(string due) => $"INSERT INTO {_block} {_state.BlockSql(due)}"
        + (_since == long.MinValue ? "" : $" WHERE {WindowSql.Start} >= {SqlText.Number(_since)}");

    private void Create(string table, IReadOnlyList<ColumnSchema> columns) => _session.Execute($"CREATE TABLE {table} AS {SqlText.EmptySelect(columns)}");

    private List<(long Start, long End)> FormerSessions(StreamPosition last) => _session.Read(_state.Sql.FormerSessions(last), reader =>
    {
        var sessions = new List<(long, long)>();
        while (reader.Read()) sessions.Add((reader.GetInt64(0), reader.GetInt64(1)));
        return sessions;
    });

    // Sessions and sliding windows are also emitted again when a neighbour is corrected. Sinks replace rows only for a new revision.
    private long RevisionOf(long end, long ofStates)
    {
        var last = _state.Position;
        var wasComplete = _window.Kind == StreamWindowKind.Sliding ? end < last.Watermark : end <= last.Watermark;
        return IsTotal || (wasComplete && ofStates <= last.Revision) ? _state.Revision : ofStates;
    }

    /// <summary>The windows by their ends. A former session that is no more is given out without rows.</summary>
    private WindowResults Read(PreparedSql query, List<(long Start, long End)> former, CancellationToken cancellationToken)
    {
        var windows = query.Read(cancellationToken)
            .ConvertAll(window => new WindowResult(window[0], window[1], RevisionOf(window[1], window[2]), 0, window[3]));
        var present = former.Count == 0 ? [] : windows.Select(w => (w.Start, w.End)).ToHashSet();
        windows.AddRange(former.Where(f => f.Start >= _since && !present.Contains(f)).Select(f => new WindowResult(f.Start, f.End, _state.Revision, 0, 0)));
        windows.RemoveAll(w => w.Rows == 0 && w.Revision == 0);
        windows.Sort((a, b) => (a.End, a.Start).CompareTo((b.End, b.Start)));
        var next = 0L;
        for (var i = 0; i < windows.Count; i++)
        {
            windows[i] = windows[i] with { FirstRow = next };
            next += windows[i].Rows;
        }

        return windows.Count == 0 ? WindowResults.None : new WindowResults(windows, next);
    }
}
