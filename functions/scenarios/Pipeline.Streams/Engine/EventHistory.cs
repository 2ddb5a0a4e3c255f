using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The events that a query remembers to look at them from others, and the rows that it gives of them.</summary>
internal sealed class EventHistory : IDisposable
{
    /// <summary>Removing is not worth it for fewer events.</summary>
    private const long FewEvents = 20_000;

    // Times beyond it are none that DuckDB has.
    private const long Farthest = long.MaxValue / 4;

    private readonly DuckDbSession _session;
    private readonly HistoryPlan _plan;
    private readonly IRowTarget _output;
    private readonly List<PreparedSql> _inserts = [];
    private long _horizon = -Farthest;
    private long _settled;
    private long _batch;
    private long _delivered;
    private long _kept;

    /// <param name="session">Where they live.</param>
    /// <param name="plan">The query.</param>
    /// <param name="output">What takes the rows.</param>
    /// <param name="scans">For each table of events, the function that gives the new ones.</param>
    public EventHistory(DuckDbSession session, HistoryPlan plan, IRowTarget output, IReadOnlyList<string> scans)
    {
        (_session, _plan, _output) = (session, plan, output);
        Accumulators = plan.Accumulators is { } running ? new Accumulators(session, running) : null;
        for (var i = 0; i < plan.Tables.Count; i++)
        {
            session.Execute($"CREATE TABLE {HistoryPlan.TableName(i)} AS {SqlText.EmptySelect(Columns(i))}");
            _inserts.Add(session.Prepare($"INSERT INTO {HistoryPlan.TableName(i)} SELECT *, {StatementValues.First} FROM {scans[i]}()"));
        }
    }

    /// <inheritdoc cref="HistoryPlan.Accumulators"/>
    public Accumulators? Accumulators { get; }

    /// <summary>How many there are.</summary>
    public long Count { get; private set; }

    /// <summary>At most how many are in no file yet.</summary>
    public long Undelivered { get; private set; }

    /// <summary>How far time has gone on: an event that it has passed by more than its reach is late.</summary>
    public StreamPosition Position => new(_horizon, _settled, _horizon);

    /// <summary>The columns of all tables as they are kept in files.</summary>
    public IEnumerable<ColumnSchema> FileColumns => _plan.Tables.SelectMany((_, i) => Columns(i).Select(c => c with { Name = FileName(i, c.Name) }));

    /// <summary>The events that are in no file yet: a query for each table.</summary>
    public IEnumerable<string> DeltaSql => FileSql($"{HistoryPlan.Batch} > {SqlText.Number(_delivered)}");

    /// <summary>All events: a query for each table.</summary>
    public IEnumerable<string> SnapshotSql => FileSql("true");

    /// <summary>Takes in the events that the scan of a table reads, and gives out the rows that come of them at once.</summary>
    public void Append(int table, CancellationToken cancellationToken)
    {
        var mark = _output.Mark;
        var batch = ++_batch;
        var events = _inserts[table].Run(cancellationToken, batch);
        Count += events;
        Undelivered += events;
        try
        {
            foreach (var (_, sql) in _plan.OnArrival.Where(a => a.Table == table)) _output.Append(HistoryPlan.Fill(sql, batch, _horizon, _settled), cancellationToken);
        }
        catch
        {
            _output.TakeBack(mark);
            _session.Execute($"DELETE FROM {HistoryPlan.TableName(table)} WHERE {HistoryPlan.Batch} = {SqlText.Number(batch)}");
            Count -= events;
            throw;
        }
    }

    /// <summary>Lets time go on, and gives out the rows that waited for it.</summary>
    public void Advance(long horizon, CancellationToken cancellationToken)
    {
        horizon = Math.Clamp(horizon, -Farthest, Farthest);
        if (horizon < _horizon || (horizon == _horizon && (!_plan.Waits || _settled == _batch))) return;
        GiveOut(horizon, cancellationToken);
        _horizon = horizon;
        if (_plan.Waits) _settled = _batch;
    }

    /// <summary>Gives out all rows that wait, as at the end of the input.</summary>
    public void Finish(CancellationToken cancellationToken)
    {
        if (_plan.Waits)
        {
            Advance(Latest(), cancellationToken);
            return;
        }

        GiveOut(Farthest, cancellationToken);
        _settled = _batch;
    }

    /// <summary>Says that all events are in files; those that no other can belong to any more may go.</summary>
    public void Deliver()
    {
        (_delivered, Undelivered) = (_batch, 0);
        if (Count <= FewEvents || Count <= 2 * _kept) return;
        foreach (var (i, table) in _plan.Tables.Index())
        {
            const string Kept = SplitNames.Prefix + "kept";
            var name = HistoryPlan.TableName(i);
            var last = table.KeptSql is { } kept ? $" OR rowid IN ({HistoryPlan.Fill(kept, _horizon)})" : "";
            _session.Execute($"CREATE TABLE {Kept} AS SELECT * FROM {name} WHERE {IsRecent(table)}{last}");
            _session.Execute($"DROP TABLE {name}; ALTER TABLE {Kept} RENAME TO {name}");
        }

        Recount();
        _kept = Count;
    }

    /// <summary>Reads events back.</summary>
    /// <param name="files">A query over the files.</param>
    /// <param name="position">The <see cref="Position"/> that was kept with them.</param>
    public void Restore(string? files, StreamPosition position)
    {
        _horizon = Math.Max(position.Join?.Horizon ?? position.Watermark, -Farthest);
        _settled = position.Join?.Batch ?? position.Revision;
        for (var i = 0; i < _plan.Tables.Count && files is not null; i++)
        {
            var columns = Columns(i).ToList();
            _session.Execute($"INSERT INTO {HistoryPlan.TableName(i)} SELECT {string.Join(", ", columns.Select(c => SqlText.Name(FileName(i, c.Name))))} "
                + $"FROM ({files} UNION ALL BY NAME {SqlText.EmptySelect(FileColumns)}) WHERE {SqlText.Name(FileName(i, HistoryPlan.Batch))} IS NOT NULL");
        }

        _batch = Math.Max(_settled, _session.Read(
            $"SELECT greatest({string.Join(", ", _plan.Tables.Select((_, i) => $"coalesce((SELECT max({HistoryPlan.Batch}) FROM {HistoryPlan.TableName(i)}), 0)"))})",
            reader => reader.Read() ? reader.GetInt64(0) : 0));
        Recount();
        Deliver();
    }

    public void Dispose() => _inserts.ForEach(insert => insert.Dispose());

    /// <summary>The name that a column of a table has in files.</summary>
    internal static string FileName(int table, string column) => $"{SplitNames.Prefix}{SqlText.Number(table)}_{column}";

    private IEnumerable<ColumnSchema> Columns(int table) => _plan.Tables[table].Events.Schema.Columns.Append(new ColumnSchema(HistoryPlan.Batch, "BIGINT"));

    private string IsRecent(RememberedEvents table) =>
        $"{SqlText.Name(table.Events.TimeColumn)} >= make_timestamp({SqlText.Number(_horizon)}) "
        + $"- to_microseconds({SqlText.Number(table.Keep)})";

    // In a backlog, most events expire before the next commit, and are never written.
    private IEnumerable<string> FileSql(string condition) => _plan.Tables.Select((table, i) =>
        $"SELECT {string.Join(", ", Columns(i).Select(c => $"{SqlText.Name(c.Name)} AS {SqlText.Name(FileName(i, c.Name))}"))} "
        + $"FROM {HistoryPlan.TableName(i)} WHERE {condition}"
        + (table.KeptSql is null && _horizon > -Farthest ? $" AND {IsRecent(table)}" : ""));

    private void GiveOut(long horizon, CancellationToken cancellationToken)
    {
        if (Count == 0) return;
        foreach (var sql in _plan.OnTime) _output.Append(HistoryPlan.Fill(sql, _horizon, horizon, _settled), cancellationToken);
        Accumulators?.Add([_horizon, horizon, _settled], cancellationToken);
    }

    private long Latest() => _session.Read(
        $"SELECT greatest({string.Join(", ", _plan.Tables.Select((t, i) => $"(SELECT epoch_us(max({SqlText.Name(t.Events.TimeColumn)})) FROM {HistoryPlan.TableName(i)})"))})",
        reader => reader.Read() && !reader.IsDBNull(0) ? reader.GetInt64(0) : _horizon);

    private void Recount() => Count = _session.Read(
        $"SELECT {string.Join(" + ", _plan.Tables.Select((_, i) => $"(SELECT count(*) FROM {HistoryPlan.TableName(i)})"))}", reader => reader.Read() ? reader.GetInt64(0) : 0);
}
