namespace Pipeline.Sql;

/// <summary>
/// Plans a join of each event with the last one before it.
/// <code>
/// from trades t asof left join quotes q on q.k = t.k and t.time >= q.time
///
/// as the horizon advances:   the due trades ⟕ the buffered quotes up to the horizon
/// retained behind it:        the last quote of each k
/// </code>
/// </summary>
internal sealed class AsofJoin(BoundStream query, JoinNode join)
{
    private readonly BufferedScan _left = new(query, join.Left);
    private readonly BufferedScan _right = new(query, join.Right);

    public StreamRows Derive()
    {
        if (join.Kind is not (JoinKind.Inner or JoinKind.Left) || !query.ReadsEvents(join)
            || !join.Conditions.Any(condition => _left.IsAfter(_right, condition)))
        {
            return query.Unbounded(join, "A stream ASOF join must match the latest preceding event: "
                + $"FROM a ASOF LEFT JOIN b ON a.id = b.id AND a.{_left.Time.Title} >= b.{_right.Time.Title}");
        }

        var others = join.Conditions.Where(own => !_left.IsAfter(_right, own) && _left.EqualColumns(_right, [own]) is []).ToList();
        // A computed key does not spread events over partitions, but the last event of each of its values is all that must be retained.
        var computed = query.FollowsTimeThroughSubqueries
            ? JoinKey.Find(query.Compiler, others, join.Right.Columns, join.Left.Columns) : [];
        others.RemoveAll(condition => computed.Exists(key => key.Condition == condition));
        var ofRight = others.FindAll(condition => condition.Columns.All(join.Right.Columns.Contains));
        if (!others.Except(ofRight).All(condition => condition.Columns.All(join.Left.Columns.Contains)))
        {
            return query.Unbounded(join, "A stream ASOF join can compare only the event times, and test keys for equality. "
                + "Other conditions must refer to one side; move those on both sides to WHERE");
        }

        var keys = _right.EqualColumns(_left, join.Conditions).Concat(computed).Select(key => key.Left).Distinct();
        var retained = _right.RetainedSql(ofRight, keys, [new LookBack(Rows: 1)]);
        var tables = new Dictionary<int, RememberedEvents>
        {
            [_left.Source] = new(_left.Events, _left.KeysWith(_right, join.Conditions), 0, 0),
            [_right.Source] = new(_right.Events, _right.KeysWith(_left, join.Conditions), 0, 0, retained),
        };
        var rows = join with { Left = _left.Where(_left.IsDue), Right = _right.Where($"{_right.Time} <= {HistoryPlan.Time(2)}") };
        return new BufferedRows(join, tables, [], [rows]);
    }
}
