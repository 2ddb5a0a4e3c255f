using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// What a windowed query remembers: a table of states, one row a group and pane and batch, appended to by every batch and merged now and
/// then. Rows know the batch that they came with (what a delta holds), their source (the order of events across partitions) and the
/// correction that they are, if their window had been given out.
/// </summary>
internal sealed class WindowState : IDisposable
{
    /// <summary>Merging is not worth it for fewer rows.</summary>
    private const long FewRows = 20_000;

    /// <summary>Each output of running totals reads and copies all their states, so these are merged sooner. So are retractions.</summary>
    private const long FewTotals = 2_000;

    /// <summary>To write so few takes as long as to write one.</summary>
    private const long FewestRows = 1_000;

    /// <summary>Deleted rows still take their place in the table until it is merged.</summary>
    private const long MaxForgotten = 100_000;

    /// <summary>Room for 2^44 batches of each source.</summary>
    private const int SourceShift = 44;

    private const string PaneStep = "1152921504606846976"; // 2^60

    /// <summary>Late events come after the others of their pane, so that it makes no difference in which batches they come.</summary>
    private static readonly string Arrival = $"((CAST({WindowSql.Horizon} > {WindowSql.NoHorizon} AS BIGINT) << 59) + (CAST({WindowSql.Source} AS BIGINT) << {SqlText.Number(SourceShift)}) + {WindowSql.Batch})";

    private readonly DuckDbSession _session;
    private readonly WindowedPlan _plan;
    private readonly StreamWindow _window;
    private readonly WindowSql _sql;
    private readonly StateExpiry _expiry;
    private readonly List<PreparedSql> _appends;
    private readonly string _columns;
    private readonly PreparedSql _delta;
    private readonly ScratchTable _scratch;
    private readonly PreparedSql _forget;
    private readonly PreparedSql _countKeys;
    private readonly ShuffleReader _shuffled;
    private readonly long _quarter;
    private (long Rows, long Keys, long Horizon) _counted;
    private ((long Batch, long Rows, long Merges) Of, long? Watermark) _completion;
    private long _delivered;
    private long _filed;
    private long _forgotten;
    private long _mergedRows;
    private long _mergedAt = long.MinValue;

    /// <param name="session">Where it lives.</param>
    /// <param name="plan">The query.</param>
    /// <param name="window">Its window.</param>
    /// <param name="deltaFile">Where deltas are written.</param>
    public WindowState(DuckDbSession session, StatePlan plan, StreamWindow window, string deltaFile)
    {
        (_session, _plan, _window) = (session, plan.State, window);
        _sql = new WindowSql(_plan, window);
        _expiry = new StateExpiry(_plan);
        _quarter = window.Size / 4;
        Columns = FileColumns(_plan);
        _columns = string.Join(", ", Columns.Select(c => c.Name));
        session.Execute($"CREATE TABLE {WindowSql.State} AS {SqlText.EmptySelect(Columns)}");
        _appends = [.. plan.Partials.Select(sql => session.Prepare(Append($"({sql})", "0", StatementValues.Fourth)))];
        _scratch = new ScratchTable(session, WindowSql.State);
        _forget = session.Prepare($"DELETE FROM {WindowSql.State} WHERE {_sql.LastCompleteAt} <= {StatementValues.First}");
        var (keys, isPresent) = (string.Join(", ", _plan.Keys.Append(_plan.Pane)), _plan.Table?.IsPresent ?? "true");
        _countKeys = session.Prepare($"SELECT count(*) FROM (SELECT 1 FROM {_sql.Open} GROUP BY {keys} HAVING {isPresent})");
        _shuffled = new ShuffleReader(session, _plan, window, _sql,
            rows => Append(rows, $"CAST({StatementValues.Fourth} AS INTEGER)", WindowSql.Horizon, ShuffleReader.Offset));
        _delta = session.PrepareExact($"SELECT {_columns} FROM {WindowSql.State} WHERE {WindowSql.Batch} > {StatementValues.First}", Columns, deltaFile);
    }

    /// <summary>The columns of a state as it is kept in files.</summary>
    public IReadOnlyList<ColumnSchema> Columns { get; }

    /// <summary>The SQL over the states.</summary>
    public WindowSql Sql => _sql;

    /// <summary>How far windows have been given out for good.</summary>
    public StreamPosition Position { get; private set; } = StreamPosition.Start;

    /// <summary>The watermark up to which windows have been closed, and the last correction then; perhaps not yet given out for good.</summary>
    public (long Watermark, long Revision) Closed { get; set; } = (long.MinValue, 0);

    /// <summary>How many rows the windows had that were closed last; corrected ones do not count.</summary>
    public long Due { private get; set; }

    /// <summary>The number of the last correction.</summary>
    public long Revision { get; private set; }

    /// <summary>Rows of the table, not merged.</summary>
    public long Rows { get; private set; }

    /// <summary>Rows that were appended in this session.</summary>
    public long Added { get; private set; }

    /// <summary>Rows that are not in files.</summary>
    public long Undelivered { get; private set; }

    /// <summary>The number of the batch that was appended last.</summary>
    public long Batch { get; private set; }

    /// <summary>The value of now() in the query, in microseconds.</summary>
    public long Clock { get; set; }

    /// <summary>How often the rows were merged.</summary>
    public long Merges { get; private set; }

    /// <summary>The <see cref="Columns"/> of a plan's states.</summary>
    public static IReadOnlyList<ColumnSchema> FileColumns(WindowedPlan plan) =>
    [
        .. plan.StateColumns, new(WindowSql.Source, "INTEGER"), new(WindowSql.Batch, "BIGINT"), new(WindowSql.Revision, "BIGINT"),
        new(WindowSql.Horizon, "BIGINT"),
    ];

    /// <summary>A query for states with their windows, as the plan's final step reads them.</summary>
    public string BlockSql(string due) => "SELECT " + string.Join(", ", _plan.BlockColumns.Select(c => c.Name).Select(c =>
            c == _plan.Pane ? $"make_timestamp({WindowSql.Start}) AS {c}" : c == _plan.EndColumn
                ? $"make_timestamp({WindowSql.End}) AS {c}" : c))
        + $", {SplitNames.Order}, {WindowSql.Start}, {WindowSql.End}, {WindowSql.Revision} FROM {OrderedByPanes(due)}";

    /// <summary>Counts a correction of running totals without an event, so that they are computed again.</summary>
    public void Correct() => Revision++;

    /// <summary>Appends the partial results of the events that the scan reads.</summary>
    /// <param name="partition">Where they are from, by <see cref="HubPartition"/>.</param>
    /// <param name="earliest">The least time among them.</param>
    /// <param name="horizon">Windows that were complete at this watermark do not take them; the least number where all do.</param>
    /// <param name="cancellationToken">Interrupts the statement; nothing is appended then.</param>
    /// <returns>The rows.</returns>
    public long Append(int partition, long earliest, long horizon, CancellationToken cancellationToken)
    {
        var isCorrection = _window.Kind == StreamWindowKind.Always ? Closed.Watermark > long.MinValue : Math.Max(_window.FirstCompleteAt(earliest), horizon + 1) <= Closed.Watermark;
        var rows = _appends[HubPartition.Of(partition).Source]
            .Run(cancellationToken, Batch + 1, Closed.Watermark, Revision + 1, horizon, partition);
        _sql.HasLate |= horizon > long.MinValue;
        Appended(rows, isCorrection);
        return rows;
    }

    /// <summary>Takes the rows of the last batch out that belong to no session that was open when they came.</summary>
    /// <returns>How many rows.</returns>
    public long RejectLateRows() => Delete(_sql.LateRows(Batch));

    /// <summary>Takes all rows of the last batch out.</summary>
    public void TakeBack() => TakeBack(Batch - 1);

    /// <summary>Takes all rows out that came behind a batch.</summary>
    public void TakeBack(long batch) => Delete($"SELECT rowid FROM {WindowSql.State} WHERE {WindowSql.Batch} > {SqlText.Number(batch)}");

    /// <summary>Appends partial results that came from another task.</summary>
    /// <param name="file">The Parquet file.</param>
    /// <param name="source">The partition that they came from.</param>
    /// <returns>The rows with windows that are forgotten.</returns>
    public BehindHorizon AppendFile(string file, int source)
    {
        var firstBatch = Batch + 1;
        var read = _shuffled.Append(file, Position.Horizon, [firstBatch, Closed.Watermark, Revision + 1, source]);
        _sql.HasLate |= read.HasLate;
        Appended(read.Kept, read.Earliest <= Closed.Watermark, read.Batches);
        var ofClosedSessions = _window.Kind == StreamWindowKind.Session && read.HasLate ? Delete(_sql.LateRows(firstBatch)) : 0;
        return read.Behind with { LeftOut = read.Behind.LeftOut + ofClosedSessions };
    }

    /// <summary>A query that reads columns of a state from files. Files of earlier versions have no <see cref="WindowSql.Horizon"/>.</summary>
    public static string Read(IReadOnlyList<string> files, IEnumerable<ColumnSchema> columns) =>
        $"SELECT {string.Join(", ", columns.Select(c => $"CAST({(c.Name == WindowSql.Horizon ? $"coalesce({c.Name}, {WindowSql.NoHorizon})" : c.Name)} AS {c.Type}) AS {c.Name}"))} "
        + $"FROM (SELECT * FROM read_parquet({SqlText.Files(files)}, hive_partitioning = false, union_by_name = true) "
        + $"UNION ALL BY NAME {SqlText.EmptySelect([new(WindowSql.Horizon, "BIGINT")])})";

    /// <summary>The rows that were appended since the last delta: a query for a file.</summary>
    public string DeltaSql => $"SELECT {_columns} FROM {WindowSql.State} WHERE {WindowSql.Batch} > {SqlText.Number(_delivered)}";

    /// <summary>All rows: a query for a file.</summary>
    public string SnapshotSql => $"SELECT {_columns} FROM {WindowSql.State}";

    /// <summary>Writes the rows that were appended since the last delta into its file.</summary>
    public long WriteDelta(CancellationToken cancellationToken)
    {
        var rows = _delta.Run(cancellationToken, _delivered);
        _filed += rows;
        return rows;
    }

    /// <summary>Writes all rows into the file of deltas.</summary>
    public long WriteAll(CancellationToken cancellationToken) => _filed = _delta.Run(cancellationToken, long.MinValue);

    /// <summary>Whether there are few rows, and many more in files: those of windows that are forgotten.</summary>
    public bool IsMostlyForgotten => Rows <= FewestRows && _filed > 2 * Rows;

    /// <summary>Says that all rows are in files.</summary>
    public void Deliver() => (_delivered, Undelivered) = (Batch, 0);

    /// <summary>Reads rows back.</summary>
    /// <param name="readSql">A query over files that gives <see cref="Columns"/>.</param>
    /// <param name="position">How far windows had been given out.</param>
    public void Restore(string readSql, StreamPosition position)
    {
        _session.Execute($"INSERT INTO {WindowSql.State} SELECT {_columns} FROM ({readSql})");
        (Batch, Revision, Rows, _sql.HasLate) = _session.Read(
            $"SELECT coalesce(max({WindowSql.Batch}), 0), coalesce(max({WindowSql.Revision}), 0), count(*), {AnyLate} FROM {WindowSql.State}",
            reader => reader.Read() ? (reader.GetInt64(0), reader.GetInt64(1), reader.GetInt64(2), reader.GetBoolean(3)) : default);
        Position = position;
        Closed = (position.Watermark, position.Revision);
        Revision = Math.Max(Revision, position.Revision);
        Deliver();
        Merge();
    }

    /// <summary>Makes what is closed the position; what was complete by the horizon may go, unless it has corrections that still wait.</summary>
    public void Confirm(long horizon)
    {
        Position = Position with
        {
            Watermark = Closed.Watermark,
            Revision = Closed.Revision,
            Horizon = Revision > Closed.Revision ? Position.Horizon : Math.Max(Position.Horizon, Math.Min(horizon, Closed.Watermark)),
        };
        // The windows of others overlap, or several rows say together when one ends.
        if (_window.Kind == StreamWindowKind.Tumbling && Position.Horizon == Closed.Watermark && Due > Rows / 2)
        {
            var rows = _forget.Run(CancellationToken.None, Position.Horizon);
            Rows -= rows;
            Undelivered = Math.Min(Undelivered, Rows);
            _forgotten += rows;
        }

        Due = 0;
    }

    /// <summary>Of running totals: the states that count, as rows of their one window.</summary>
    public string TotalsSql =>
        $"(SELECT *, 0 AS {WindowSql.Start}, 0 AS {WindowSql.End} FROM {_expiry.Alive(WindowSql.State, Position.Expired)})";

    /// <summary>Lets keys of running totals expire, which is a correction.</summary>
    /// <param name="watermark">Keys whose time to live ends by then leave the result.</param>
    /// <param name="settled">Those whose time to live ends by then may leave the state.</param>
    public void Expire(long watermark, long settled)
    {
        if (!_expiry.IsOn) return;
        if (_plan.Ttl is not null && Rows > 0 && watermark > Position.Expired
            && _session.Read(_expiry.AnyBetween(Position.Expired, watermark), reader => reader.Read() && reader.GetBoolean(0)))
        {
            Revision++;
        }

        var expired = Math.Max(Position.Expired, watermark);
        Position = Position with { Expired = expired, Settled = Math.Max(Position.Settled, Math.Min(settled, expired)) };
        if (Rows > 0 && (Int128)Position.Settled - _mergedAt > _plan.Ttl / 4) Merge();
    }

    /// <summary>The next time at which a key may expire; null for none.</summary>
    public long? NextExpiry() => _plan.Ttl is null || Rows == 0 ? null
        : _session.Read(_expiry.FirstAfter(Position.Expired), row => row.Read() && !row.IsDBNull(0) ? row.GetInt64(0) : default(long?));

    /// <summary>Records the first pane that has had an event.</summary>
    public void NoteFirstPane()
    {
        if (Rows > 0 && _session.Read($"SELECT min({_plan.Pane}) FROM {WindowSql.State}", r => r.Read() ? r.GetInt64(0) : 0) is var first)
            Position = Position with { FirstPane = Math.Min(first, Position.FirstPane ?? first) };
    }

    /// <summary>Merges the rows that are in files, if there are many more than groups.</summary>
    public void MergeIfWorthwhile()
    {
        var few = _window.Kind == StreamWindowKind.Always && _plan.Table is null or { HasCopies: true } ? FewTotals : FewRows;
        if ((Rows > few && Rows > 2 * _mergedRows) || _forgotten > MaxForgotten)
        {
            Merge();
        }
    }

    /// <summary>Merges the rows of each group and pane, and lets those go whose windows are forgotten.</summary>
    public void Merge()
    {
        const string Merged = WindowSql.State + "_merged";
        var delivered = SqlText.Number(_delivered);
        var old = _sql.Alive($"(SELECT * FROM {WindowSql.State} WHERE {WindowSql.Batch} <= {delivered})", Position.Horizon);
        var recent = $"SELECT {_columns} FROM {WindowSql.State} WHERE {WindowSql.Batch} > {delivered}";
        var merged = MergeSql(_expiry.Retained(old, Position));
        if (_plan.Table is { } table) merged = TemporalFilter.Fill(table.WithoutUnused(merged), Clock, Clock);
        _session.Execute($"CREATE TABLE {Merged} AS {merged} UNION ALL {recent}");
        _session.Execute($"DROP TABLE {WindowSql.State}; ALTER TABLE {Merged} RENAME TO {WindowSql.State}");
        (Rows, _sql.HasLate) = _session.Read($"SELECT count(*), {AnyLate} FROM {WindowSql.State}", reader => reader.Read() ? (reader.GetInt64(0), reader.GetBoolean(1)) : default);
        (_mergedRows, _forgotten, _mergedAt, Merges) = (Rows, 0, Position.Settled, Merges + 1);
    }

    /// <summary>How many different keys and panes are not forgotten. A row that came since they were counted counts where it might pass a limit; they are
    /// counted again where that makes a difference.</summary>
    /// <param name="limit">The limit.</param>
    public long CountKeys(long limit)
    {
        var (rows, keys, horizon) = _counted;
        var isOld = Rows < rows || Rows > rows + rows / 4 || (Position.Horizon != horizon && Rows <= FewRows) || (Int128)Position.Horizon - horizon > _quarter;
        if (isOld || (keys <= limit && keys + Rows - rows > limit))
        {
            keys = Rows == 0 ? 0 : _countKeys.Read(CancellationToken.None, Position.Horizon)[0][0];
            _counted = (Rows, keys, Position.Horizon);
        }

        return keys;
    }

    /// <summary>Takes the rows of later batches out whose keys were not there before.</summary>
    /// <param name="batch">The last batch of before.</param>
    /// <returns>How many rows.</returns>
    public long RejectNewKeys(long batch)
    {
        if (_plan.Keys.Count == 0)
        {
            return 0;
        }

        var before = SqlText.Number(batch);
        var same = string.Join(" AND ", _plan.Keys.Select(k => $"known.{k} IS NOT DISTINCT FROM fresh.{k}"));
        return Delete($"SELECT fresh.rowid FROM {WindowSql.State} fresh WHERE fresh.{WindowSql.Batch} > {before} "
            + $"AND NOT EXISTS (SELECT 1 FROM {WindowSql.State} known WHERE known.{WindowSql.Batch} <= {before} AND {same})");
    }

    /// <summary>The watermark that completes a share of the rows, the oldest ones; null where there are none.</summary>
    public long? CompletionOf(double share) => _session.Read(
        $"SELECT quantile_disc({_sql.LastCompleteAt}, {share.ToString("R", CultureInfo.InvariantCulture)}) FROM {WindowSql.State}",
        reader => reader.Read() && !reader.IsDBNull(0) ? reader.GetInt64(0) : default(long?));

    /// <summary>The watermark that completes all rows; null where there are none.</summary>
    public long? CompletionOfAll()
    {
        if (_completion.Of != (Batch, Rows, Merges)) _completion = ((Batch, Rows, Merges), CompletionOf(1));
        return _completion.Watermark;
    }

    /// <summary>Whether a correction waits to be given out, although a watermark has completed its windows.</summary>
    public bool HasCompleteCorrection(long watermark) => Revision > Closed.Revision && _session.Count(
        $"(FROM {WindowSql.State} WHERE {WindowSql.Revision} > {SqlText.Number(Closed.Revision)} "
        + $"AND {_sql.LastCompleteAt} <= {SqlText.Number(watermark)} LIMIT 1)") > 0;

    /// <summary>The start of the earliest window that is not forgotten; null where nothing was ever forgotten.</summary>
    public long? OldestOpen()
    {
        if (Position.Horizon == long.MinValue)
            return null;
        var oldest = _window.OldestOpen(Position.Horizon);
        return _window.Kind != StreamWindowKind.Session ? oldest
            : _session.Read($"SELECT min({WindowedPlan.First}) FROM {_sql.Alive(WindowSql.State, Position.Horizon)}", reader => reader.Read() && !reader.IsDBNull(0) ? Math.Min(oldest, reader.GetInt64(0)) : oldest);
    }

    /// <summary>Merges rows where they are more than a limit, unless there is little to merge and nothing to forget.</summary>
    public void MergeOver(long limit, bool forgets)
    {
        if (Rows > limit && (forgets || Rows > _mergedRows + _mergedRows / 10))
        {
            Merge();
        }
    }

    /// <summary>Takes all rows away.</summary>
    public void Clear()
    {
        _scratch.Clear();
        _sql.HasLate = false;
        Rows = _mergedRows = 0;
        Deliver();
    }

    public void Dispose()
    {
        foreach (var statement in (PreparedSql[])[.. _appends, _delta, _forget, _countKeys]) statement.Dispose();
        _scratch.Dispose();
        _shuffled.Dispose();
    }

    /// <summary>Rows with the column by which the states of a group and pane are merged in the order of their events.</summary>
    public static string Ordered(string rows) => $"(SELECT *, {Arrival} AS {SplitNames.Order} FROM {rows})";

    /// <summary>
    /// Rows with the column by which the states of a window are merged: in the order of its panes, and within a pane in that of events. For that
    /// of events alone, states would have to know each event.
    /// </summary>
    private string OrderedByPanes(string rows) => _plan.IsOrdered
        ? $"(SELECT *, CAST({_plan.Pane} AS HUGEINT) * {PaneStep} + {Arrival} AS {SplitNames.Order} FROM {rows})"
        : $"(SELECT *, 0 AS {SplitNames.Order} FROM {rows})";

    private static string AnyLate => $"coalesce(max({WindowSql.Horizon}) > {WindowSql.NoHorizon}, false)";

    /// <summary>
    /// Merges rows. Those of corrections that were not given out stay by themselves, so that what was given out can still be told; so do late ones while
    /// a window is left that does not hold them; and where order matters, all late ones and those of different sources.
    /// </summary>
    private string MergeSql(string rows)
    {
        var keys = _plan.StateColumns.Select(c => c.Name).Where(n => n == _plan.Pane || _plan.Keys.Contains(n) || _plan.FinerKeys.Contains(n)).ToList();
        var bounds = _plan.StateColumns.Where(c => c.Name is WindowedPlan.First or WindowedPlan.Last)
            .Select(c => $"{(c.Name == WindowedPlan.First ? "min" : "max")}({c.Name}) AS {c.Name}");
        var items = keys.Concat(bounds).Concat(_plan.Merges)
            .Append($"CAST(min({WindowSql.Source}) AS INTEGER) AS {WindowSql.Source}")
            .Append($"min({WindowSql.Batch}) AS {WindowSql.Batch}")
            .Append($"max({WindowSql.Revision}) AS {WindowSql.Revision}");
        var horizon = _plan.IsOrdered ? WindowSql.Horizon : $"CASE WHEN {WindowSql.Horizon} <= {SqlText.Number(Position.Horizon)} THEN {WindowSql.NoHorizon} ELSE {WindowSql.Horizon} END";
        items = items.Append($"{horizon} AS {WindowSql.Horizon}");
        var groups = keys.Append($"greatest({WindowSql.Revision}, {SqlText.Number(Position.Revision)})").Append(horizon);
        if (_plan.IsOrdered)
        {
            groups = groups.Append(WindowSql.Source);
        }

        if (_sql.KeptPane(Position.Horizon) is var pane && pane != _plan.Pane)
        {
            rows = $"(SELECT * REPLACE ({pane} AS {_plan.Pane}) FROM {rows})";
        }

        return $"SELECT {string.Join(", ", items)} FROM {Ordered(rows)} GROUP BY {string.Join(", ", groups)}";
    }

    private string Append(string rows, string source, string horizon, string batchOffset = "0") =>
        $"INSERT INTO {WindowSql.State} SELECT {string.Join(", ", _plan.StateColumns.Select(c => c.Name))}, {source}, "
        + $"{StatementValues.First} + {batchOffset}, "
        + $"CASE WHEN greatest({_sql.FirstCompleteAt}, {horizon} + 1) <= {StatementValues.Second} THEN {StatementValues.Third} ELSE 0 END, {horizon} FROM {rows}";

    private long Delete(string rowIds)
    {
        var removed = _session.Read($"DELETE FROM {WindowSql.State} WHERE rowid IN ({rowIds}) RETURNING 1", reader =>
        {
            var rows = 0L;
            while (reader.Read()) rows++;
            return rows;
        });
        Rows -= removed;
        Undelivered -= removed;
        return removed;
    }

    private void Appended(long rows, bool isCorrection, long batches = 1)
    {
        Rows += rows;
        Undelivered += rows;
        Added += rows;
        Batch += batches;
        if (isCorrection)
        {
            Revision++;
        }
    }
}
