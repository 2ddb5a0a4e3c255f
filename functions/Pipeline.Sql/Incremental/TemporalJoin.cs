namespace Pipeline.Sql;

/// <summary>
/// Plans an ASOF join of events with a table that has a primary key: each event meets the version of the row that was current at its time.
/// Events wait for the watermark. Of the versions before it, only the latest of each key is retained.
/// </summary>
internal sealed class TemporalJoin(StreamShape shape, IReadOnlyList<EventTable> sources)
{
    // The snapshot of a table comes in no order of time, so a version is never late.
    private const long NeverLate = long.MaxValue / 4;

    /// <summary>The ASOF join of plain events with a changing table in a plan; null if it has none.</summary>
    public JoinNode? Find(PlanNode root) => root.Descendants().OfType<JoinNode>().FirstOrDefault(join => join.Method == JoinMethod.Asof
        && shape.Scans(join.Left).Any(scan => !SourceOf(scan).Rules.HasDeletes)
        && shape.Scans(join.Right).Any(scan => SourceOf(scan).Rules.HasDeletes));

    /// <exception cref="CannotSplitException">The query has not the form of a temporal join.</exception>
    public HistoryPlan Plan(PlanNode root, JoinNode join)
    {
        if (join is not { Left: ScanNode left, Right: ScanNode right, Kind: JoinKind.Inner or JoinKind.Left } || sources.Count != 2
            || shape.Stateful(root).Count != 1 || shape.Scans(root).Count() != 2)
        {
            throw new CannotSplitException("a temporal join must be an ASOF JOIN or ASOF LEFT JOIN of two sources, which the rest of the "
                + "query only filters and projects. Send its rows to a hub, and continue in a stream that reads that hub");
        }

        var (events, table) = (SourceOf(left), SourceOf(right));
        var conditions = join.Conditions.SelectMany(c => c.Conjuncts()).ToList();
        var keys = JoinKey.Pairs(conditions, [.. left.Columns], [.. right.Columns])
            .Where(key => key.Left.AsColumn is { } column && column.Type == key.Right.AsColumn?.Type).ToList();
        var (eventKey, rowKey) = (keys.ConvertAll(key => key.Left.AsColumn!.Title), keys.ConvertAll(key => key.Right.AsColumn!.Title));
        if (keys.Count == 0 || !rowKey.ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(table.Rules.PrimaryKey)
            || conditions.Except(keys.Select(key => key.Condition)).ToList() is not [var order] || !IsAfter(order, left, right))
        {
            throw new CannotSplitException($"a temporal join must compare the 'primaryKey' of {table.Schema.Name} with columns of the same "
                + $"types, and the event times: ON e.k = t.k AND e.{events.TimeColumn} >= t.{table.TimeColumn}. Move the rest to WHERE");
        }

        var (stored, versions) = (HistoryPlan.TableName(shape.SourceOf(left)), HistoryPlan.TableName(shape.SourceOf(right)));
        var due = $"(FROM {stored} WHERE {HistoryPlan.IsDue(SqlText.Name(events.TimeColumn), HistoryPlan.Batch)})";
        var (time, key) = (VersionTime(table), string.Join(", ", rowKey.Select(SqlText.Name)));
        var latest = $"{StoredTable.Enqueued} DESC, {StoredTable.Sequence} DESC, rowid DESC";
        var wanted = $"(SELECT * FROM {versions} WHERE ({key}) IN (SELECT {string.Join(", ", eventKey.Select(SqlText.Name))} FROM {due}) "
            + $"QUALIFY row_number() OVER (PARTITION BY {key}, {time} ORDER BY {latest}) = 1)";
        var gone = shape.Compiler.NewColumn(Retractions.Gone, "BOOLEAN");
        var joined = join with
        {
            Left = SqlNode.Scan(left, due, SqlText.Name),
            Right = SqlNode.Scan(right with { Read = [.. right.Read, gone] }, wanted, name =>
                name == Retractions.Gone ? Retractions.IsGone : NameScope.Same(name, table.TimeColumn) ? time : SqlText.Name(name)),
        };
        var values = left.Columns.Select(c => c.Name).Concat(right.Columns.Select(c => $"CASE WHEN NOT {gone} THEN {c} END AS {c}"));
        var rows = new SqlNode($"SELECT {SqlWriter.List(values)} FROM ({SqlNode.Writer.Write(joined)})"
            + (join.Kind == JoinKind.Inner ? $" WHERE NOT {gone}" : ""), join.Columns);
        var isPast = $"{time} < {HistoryPlan.Time(1)}";
        var retained = $"SELECT rowid FROM {versions} "
            + $"QUALIFY NOT {isPast} OR row_number() OVER (PARTITION BY {key}, {isPast} ORDER BY {time} DESC, {latest}) = 1";
        List<RememberedEvents> tables = [new(events, eventKey, 0, 0), new(table, rowKey, NeverLate, 0, retained)];
        if (shape.SourceOf(left) > 0) tables.Reverse();
        return new HistoryPlan(tables, [], [SqlNode.Result(StreamShape.Replace(root, n => ReferenceEquals(n, join) ? rows : null))], true);
    }

    // A delete carries the time of the row's last version, or none.
    private static string VersionTime(EventTable table)
    {
        var own = SqlText.Name(table.TimeColumn);
        var changed = table.Schema.Columns.Any(c => c.Name == Retractions.ChangedAt) ? Retractions.ChangedAt : "NULL";
        return $"CASE WHEN {Retractions.IsGone} THEN coalesce(greatest(nullif({own}, make_timestamp(0)), {changed}), "
            + $"{StoredTable.Enqueued}) ELSE {own} END";
    }

    private EventTable SourceOf(ScanNode scan) => sources[shape.SourceOf(scan)];

    private bool IsAfter(SqlExpr condition, ScanNode left, ScanNode right)
    {
        var tree = shape.Compiler.Parse([condition.Text])[0];
        var (later, earlier) = tree.Type().StartsWith("COMPARE_LESS", StringComparison.Ordinal) ? ("right", "left") : ("left", "right");
        return IsTime(later, left) && IsTime(earlier, right);

        bool IsTime(string side, ScanNode scan) => shape.Compiler.ColumnOf(tree.Object(side)) is { } column
            && scan.Columns.Contains(column) && NameScope.Same(column.Title, SourceOf(scan).TimeColumn);
    }
}
