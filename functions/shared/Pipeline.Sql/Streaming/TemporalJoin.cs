namespace Pipeline.Sql;

/// <summary>
/// Plans an ASOF join of events with a table that has a primary key: each event meets the version of the row that was current at its time.
/// Other conditions then decide whether that version matches. The left side may be the result of further such joins.
/// <code>
/// from orders o asof left join rates r on r.currency = o.currency and o.t >= r.t and r.rate > 0
///
/// as the horizon advances:   Project r.* if not deleted and r.rate > 0 ← the due orders ⟕ the versions of their currencies
/// retained behind it:        the last version of each currency
/// </code>
/// </summary>
internal sealed class TemporalJoin(BoundStream query, JoinNode join)
{
    public const string Form = "a temporal join must be an ASOF JOIN or ASOF LEFT JOIN of events with a source that has a 'primaryKey'. "
        + "Its rows can be filtered, projected, joined in the same way again, and grouped by windows of the events' time or into totals. "
        + "For anything else, send them to a hub, and continue in a stream that reads that hub";

    // The snapshot of a table comes in no order of time, so a version is never late.
    private const long NeverLate = long.MaxValue / 4;
    private const string Latest = $"{StoredTable.Enqueued} DESC, {StoredTable.Sequence} DESC, rowid DESC";

    private readonly BufferedScan _events = new(query, join.Left);
    private readonly BufferedScan _table = new(query, join.Right);

    private string Versions => HistoryPlan.TableName(_table.Source);

    private string PrimaryKey => SqlWriter.List(_table.Events.Rules.PrimaryKey.Select(SqlText.Name));

    // A delete carries the time of the row's last version, or none.
    private string VersionTime
    {
        get
        {
            var own = SqlText.Name(_table.Events.TimeColumn);
            var changed = _table.Events.HasColumn(Retractions.ChangedAt) ? Retractions.ChangedAt : "NULL";
            return $"CASE WHEN {Retractions.IsGone} THEN coalesce(greatest(nullif({own}, make_timestamp(0)), {changed}), "
                + $"{StoredTable.Enqueued}) ELSE {own} END";
        }
    }

    public static bool Is(BoundStream query, PlanNode node) => node is JoinNode { Method: JoinMethod.Asof } join
        && query.Scans(join.Left).Any(scan => !query.EventsOf(scan).Rules.HasDeletes)
        && query.Scans(join.Right).Any(scan => query.EventsOf(scan).Rules.HasDeletes);

    /// <exception cref="SqlException">The join has another form.</exception>
    public BufferedRows Derive(StreamRows left)
    {
        var before = left as BufferedRows;
        var isOfEvents = before?.IsTemporalJoin ?? (left is AppendedRows && query.Scans(join.Left).Count() == 1);
        if (!isOfEvents || join is not { Right: ScanNode, Kind: JoinKind.Inner or JoinKind.Left }) throw StreamChecks.CannotRun(Form);
        var primaryKey = _table.Events.Rules.PrimaryKey.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var keys = JoinKey.Pairs(join.Conditions, [.. join.Left.Columns], [.. join.Right.Columns]).Where(key =>
            key.Right.AsColumn is { } column && primaryKey.Contains(column.Title)
                && query.Compiler.Types([key.Left])[0] == column.Type).ToList();
        if (keys.Count == 0 || !primaryKey.SetEquals(keys.Select(key => key.Right.Title))
            || join.Conditions.FirstOrDefault(condition => _events.IsAfter(_table, condition)) is not { } order)
        {
            throw StreamChecks.CannotRun($"a temporal join must compare the 'primaryKey' of {_table.Events.Schema.Name} with values of the "
                + $"same types, and the event times: ON e.k = t.k AND e.{_events.Time.Title} >= t.{_table.Time.Title}");
        }

        var areColumns = keys.TrueForAll(key => _events.Scan.Read.Contains(key.Left.AsColumn));
        var eventKey = areColumns ? keys.ConvertAll(key => key.Left.Title) : [];
        var rowKey = keys.ConvertAll(key => key.Right.Title);
        var isWanted = !areColumns ? "true"
            : $"({SqlWriter.List(rowKey.Select(SqlText.Name))}) "
                + $"IN (SELECT {SqlWriter.List(eventKey.Select(SqlText.Name))} FROM {_events.DueSql})";
        var due = before is null ? _events.Where(_events.IsDue) : StreamShape.Replace(join.Left, before.Node, before.OnTime[0]);
        return new BufferedRows(join, Tables(before, eventKey, rowKey), [], [Rows(due, isWanted, keys, order)]);
    }

    private PlanNode Rows(PlanNode due, string isWanted, List<JoinKey> keys, SqlExpr order)
    {
        var gone = query.Compiler.NewColumn(Retractions.Gone, "BOOLEAN");
        var versions = $"(FROM {Versions} WHERE {isWanted} "
            + $"QUALIFY row_number() OVER (PARTITION BY {PrimaryKey}, {VersionTime} ORDER BY {Latest}) = 1)";
        var lookup = join with
        {
            Left = due,
            Right = SqlNode.Scan(_table.Scan with { Read = [.. _table.Scan.Read, gone] }, versions, ValueOf),
            Conditions = [.. keys.Select(key => key.Condition), order],
            NullGuards = [.. keys.Select(key => query.Compiler.FromText(AsofNulls.Condition(key.Left.Text, key.Right.Text)))],
        };
        var matches = SqlExpr.All([query.Compiler.FromText($"(NOT {gone})"), .. join.Conditions.Except(lookup.Conditions)]);
        if (join.Kind == JoinKind.Inner) return lookup.Where([matches]);
        var values = join.Right.Columns.Select(column =>
            new Assignment(query.Compiler.CopyOf(column), query.Compiler.FromText($"CASE WHEN {matches} THEN {column} END")));
        return new ProjectNode(lookup, [.. join.Left.Columns.Select(Assignment.Keep), .. values]).Rename(join.Columns);

        string ValueOf(string column) => column switch
        {
            Retractions.Gone => Retractions.IsGone,
            _ => column == _table.Time.Title ? VersionTime : SqlText.Name(column),
        };
    }

    // A stream has one shuffle. Unless all joins use the same columns of the events, one partition has all tables.
    private Dictionary<int, RememberedEvents> Tables(BufferedRows? before, List<string> eventKey, List<string> rowKey)
    {
        var isPast = $"{VersionTime} < {HistoryPlan.Time(1)}";
        var retained = $"SELECT rowid FROM {Versions} "
            + $"QUALIFY NOT {isPast} OR row_number() OVER (PARTITION BY {PrimaryKey}, {isPast} ORDER BY {VersionTime} DESC, {Latest}) = 1";
        var tables = before?.Tables.ToDictionary() ?? new() { [_events.Source] = new(_events.Events, eventKey, 0, 0) };
        var isNew = tables.TryAdd(_table.Source, new(_table.Events, rowKey, NeverLate, 0, retained));
        return isNew && eventKey.Count > 0 && tables[_events.Source].Keys.SequenceEqual(eventKey) ? tables
            : tables.ToDictionary(table => table.Key, table => table.Value with { Keys = [] });
    }
}
