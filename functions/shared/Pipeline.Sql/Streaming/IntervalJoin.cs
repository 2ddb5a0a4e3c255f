namespace Pipeline.Sql;

/// <summary>
/// Plans a join of two sources whose conditions bound the distance between the event times.
/// <code>
/// from orders o left join payments p on p.id = o.id and p.t between o.t and o.t + interval 1 hour
///
/// as events arrive:          new orders ⋈ buffered payments; open orders ⋈ new payments
/// as the horizon advances:   the orders whose hour has just ended without a payment, with nulls
/// </code>
/// </summary>
internal sealed class IntervalJoin(BoundStream query, PlanNode join)
{
    private readonly List<BufferedScan> _sides = [.. join.Inputs.Where(query.Changes).Select(input => new BufferedScan(query, input))];
    private readonly JoinKind _kind = (join as JoinNode)?.Kind ?? JoinKind.Inner;

    // For each side, how long after its event that of the other side may be.
    private readonly long?[] _maxDistance = new long?[2];

    public async Task<StreamRows> DeriveAsync()
    {
        if (_kind is JoinKind.Semi or JoinKind.Anti)
        {
            return query.Unbounded(join, "A stream-stream join must be a JOIN, LEFT, RIGHT, FULL or ASOF JOIN. "
                + "For events without a match, use LEFT JOIN … WHERE b.id IS NULL");
        }

        if (_kind != JoinKind.Inner && join.Inputs.Any(input => input is JoinNode or InnerJoinNode))
            return query.Unbounded(join, "A stream-stream outer join must name both sources. Join reference tables after it");

        List<SqlExpr> conditions = [.. join.Expressions, .. _kind == JoinKind.Inner ? query.ConditionsOn(join) : []];
        conditions = conditions.FindAll(condition => new ReleasedPlans(query).IsKnownToJoin(join, condition));
        foreach (var (earlier, later) in conditions.Where(condition => !condition.IsFromUsing).SelectMany(query.Compiler.Inequalities))
        {
            if (await ShiftOfAsync(earlier) is { } one && await ShiftOfAsync(later) is { } other && one.Side != other.Side)
                _maxDistance[other.Side] = Math.Min(_maxDistance[other.Side] ?? long.MaxValue, other.Max - one.Min);
        }

        if (_maxDistance.Contains(null))
        {
            var time = _sides[0].Time.Title;
            return query.Unbounded(join, "A stream-stream join needs a lower and an upper time bound to limit its state: "
                + $"… AND b.{_sides[1].Time.Title} BETWEEN a.{time} AND a.{time} + INTERVAL '5 minutes'");
        }

        int[] both = [0, 1];
        var tables = both.GroupBy(side => _sides[side].Source).ToDictionary(same => same.Key, same => new RememberedEvents(
            query.Sources[same.Key], _sides[same.First()].KeysWith(_sides[1 - same.First()], conditions), same.Max(Reach), same.Max(Keep)));
        var onArrival = both.Select(side => (_sides[side].Source, NewPairs(side)));
        return new BufferedRows(join, tables, [.. onArrival], [.. both.Where(IsOuter).Select(Unmatched)]);
    }

    private long Reach(int side) => Math.Max(0, _maxDistance[side]!.Value);

    private long Keep(int side) => Math.Max(0, Reach(1 - side) + _maxDistance[side]!.Value);

    private bool IsOuter(int side) => _kind == JoinKind.Full || (_kind == JoinKind.Left && side == 0);

    // An event that was emitted without a match stays so.
    private string IsOpen(int side, int horizon) => $"({_sides[side].Batch} > {HistoryPlan.Parameter(3)} "
        + $"AND {_sides[side].Time} >= {HistoryPlan.Time(horizon)} - to_microseconds({SqlText.Number(Reach(side))}))";

    private InnerJoinNode NewPairs(int side)
    {
        var other = _sides[1 - side];
        var isKnown = IsOuter(1 - side) ? IsOpen(1 - side, horizon: 2) : "true";
        // In a self-join, the pairs within a batch belong to the first side.
        if (side == 1 && other.Source == _sides[side].Source) isKnown += $" AND {other.Batch} < {HistoryPlan.Parameter(1)}";
        var inputs = _sides.Select(own => own.Where(own == other ? isKnown : $"{own.Batch} = {HistoryPlan.Parameter(1)}"));
        return new InnerJoinNode([.. inputs, .. join.Inputs.Where(input => !query.Changes(input))], [.. join.Expressions]);
    }

    private PlanNode Unmatched(int side)
    {
        var ended = _sides[side].Where($"{IsOpen(side, horizon: 1)} AND NOT {IsOpen(side, horizon: 2)}");
        var nulls = join.Inputs[1 - side].Columns.Select(column => new Assignment(column, new SqlExpr($"CAST(NULL AS {column.Type})", [])));
        return new JoinNode(ended, _sides[1 - side].Where("true"), JoinKind.Anti, JoinMethod.Regular, [.. join.Expressions])
            .Extend([.. nulls]);
    }

    // Of an expression over the time of one side: by how many microseconds it is later than that time.
    private async Task<(int Side, long Min, long Max)?> ShiftOfAsync(SqlExpr value) =>
        value.Columns is [var column] && _sides.FindIndex(own => own.IsTime(column)) is var side and >= 0
        && await query.Compiler.ShiftAsync(value) is var (min, max) ? (side, min, max) : null;
}
