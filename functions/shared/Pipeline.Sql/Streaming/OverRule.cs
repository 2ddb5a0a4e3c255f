namespace Pipeline.Sql;

/// <summary>
/// Plans window functions that look back a bounded way in event time. An event waits until the horizon has passed it, since an earlier one
/// may still come.
/// <code>
/// select lag(x, 2) over (partition by k order by t) from events
///
/// as the horizon advances:   Filter due ← Window lag(x, 2) ← the buffered events up to the horizon, of the keys with a due event
/// retained behind it:        the last 2 events of each k
/// </code>
/// </summary>
internal sealed class OverRule(BoundStream query, WindowNode node)
{
    private const int MaxRows = 10_000;

    private readonly BufferedScan _events = new(query, node.Input);
    private readonly ReleasedPlans _released = new(query);
    private readonly List<OverCall> _calls = [.. node.Calls.Select(call => new OverCall(query.Compiler, call))];

    public async Task<StreamRows> DeriveAsync()
    {
        var partitions = _calls[0].Partitions;
        var needs = new List<LookBack>();
        foreach (var call in _calls)
        {
            if (!call.Partitions.SequenceEqual(partitions))
                return query.Unbounded(node, "All OVER (…) clauses in a streaming query must have the same PARTITION BY");
            if (!IsByTime(call) || await LookBackAsync(call) is not { } need) return query.Unbounded(node, WhyUnbounded(call));
            needs.Add(need);
        }

        var keys = partitions.Select(_events.ColumnOf).OfType<PlanColumn>()
            .Where(key => _released.IsKnownToOver(node, "partitions", key)).ToList();
        var isWanted = $"{_events.Time} <= {HistoryPlan.Time(2)}";
        var isSameKey = SqlWriter.Where(keys.Select(key => $"{SqlText.Name(key.Title)} IS NOT DISTINCT FROM {key}"));
        if (keys.Count > 0) isWanted += $" AND EXISTS (SELECT 1 FROM {_events.DueSql}{isSameKey})";

        var running = new RunningAggregates(query.Compiler, _events, keys);
        var calls = _calls.SelectMany(call => IsRunning(call) ? running.Split(call, Ordered(call)) : [Ordered(call)]);
        var (rows, accumulators) =
            running.Merge(new WindowNode(_events.Where(isWanted), [.. calls]).Where([query.Compiler.FromText(_events.IsDue)]));
        var retained = _events.RetainedSql([], partitions, needs);
        var table = new RememberedEvents(_events.Events, keys.ConvertAll(key => key.Title), 0, needs.Max(need => need.Length), retained);
        return new BufferedRows(node, new Dictionary<int, RememberedEvents> { [_events.Source] = table }, [], [rows])
        {
            Accumulators = accumulators,
        };
    }

    private static bool LooksAhead(OverCall call) =>
        call.Tree.Type() == "WINDOW_LEAD" || call.Tree.Text("end").Contains("FOLLOWING", StringComparison.Ordinal);

    private static LookBack? Events(long? count, bool areFirst, SqlExpr? withValue = null) =>
        count is >= 0 and <= MaxRows ? new LookBack(0, count.Value, areFirst, withValue) : null;

    // Events of the same time are in the order of their partition. In a RANGE, they are peers.
    private Assignment Ordered(OverCall call)
    {
        var hasPeers = call.Tree.Text(IsRunning(call) ? "end" : "start").Contains("_RANGE", StringComparison.Ordinal);
        return call.With([], hasPeers ? [] : [SortKey.By(_events.Sequence)]);
    }

    // A query that may store its events has done so in earlier versions, and its checkpoints must still fit.
    private bool IsRunning(OverCall call) => call.IsOfAllBefore && RunningAggregates.Supports(call) && query.CanSplit
        && call.Partitions.TrueForAll(key => _events.ColumnOf(key) is not null)
        && query.Rules.Layout >= StateLayout.Release16 && !MaintainedRule.MayStoreSources(query);

    private bool IsByTime(OverCall call) => call.Order is [{ IsDescending: false } key] && _events.ColumnOf(key.Value) == _events.Time
        && _released.IsKnownToOver(node, "orders", _events.Time);

    private string WhyUnbounded(OverCall call) => call.Tree.Type() switch
    {
        _ when !IsByTime(call) => $"OVER must be ordered by event time: use OVER (PARTITION BY … ORDER BY {_events.Time.Title}). "
            + $"For the latest value per key, use arg_max(x, {_events.Time.Title}) with GROUP BY",
        _ when LooksAhead(call) =>
            "A stream cannot look ahead to later events. Rewrite the query with lag, which returns the previous event",
        "WINDOW_LAG" => $"The offset of lag must be a constant of at most {MaxRows}",
        "WINDOW_ROW_NUMBER" => $"row_number() can only select the first events per key, up to {MaxRows}: "
            + "QUALIFY row_number() OVER (…) = 1. To count all, use count(*) with GROUP BY",
        _ => "A window function over a stream needs a bounded look-back to limit its state: lag(x, 3), or OVER (… ROWS 10 PRECEDING), "
            + "or OVER (… RANGE INTERVAL '1 hour' PRECEDING). Only sum, count, avg, min and max can cover all earlier events, "
            + "partitioned by columns of the source",
    };

    private async Task<LookBack?> LookBackAsync(OverCall call)
    {
        var tree = call.Tree;
        var arguments = tree.Objects("children").ToList();
        var value = tree.Flag("ignore_nulls") ? query.Compiler.Compile(arguments[0]) : null;
        var hasOwnOrder = tree.Objects("arg_orders").Any();
        var isAllBefore = call.IsOfAllBefore;
        return tree.Type() switch
        {
            _ when LooksAhead(call) => null,
            _ when IsRunning(call) => new LookBack(),
            "WINDOW_LAG" when !hasOwnOrder => Events(tree.Object("offset_expr") is { } offset ? offset.WholeNumber() : 1, false, value),
            "WINDOW_ROW_NUMBER" when !hasOwnOrder => Events(MaxRowNumber(), areFirst: true),
            "WINDOW_FIRST_VALUE" when isAllBefore => Events(1, areFirst: true, value),
            "WINDOW_NTH_VALUE" when isAllBefore => Events(arguments[1].WholeNumber(), areFirst: true, value),
            "WINDOW_LAST_VALUE" when isAllBefore => Events(value is null ? 0 : 1, areFirst: false, value),
            "WINDOW_AGGREGATE" or "WINDOW_FIRST_VALUE" or "WINDOW_NTH_VALUE" or "WINDOW_LAST_VALUE" => tree.Text("start") switch
            {
                "EXPR_PRECEDING_ROWS" => Events(tree.Object("start_expr").WholeNumber(), areFirst: false),
                "EXPR_PRECEDING_RANGE" when await query.Compiler.LengthAsync(tree.Object("start_expr")!) is { } length =>
                    new LookBack(length),
                "CURRENT_ROW_ROWS" or "CURRENT_ROW_RANGE" => new LookBack(),
                _ => null,
            },
            _ => null,
        };
    }

    // By QUALIFY or, as in Flink, by WHERE in the next SELECT. Later events get numbers that are too small, but still too great to pass.
    private long? MaxRowNumber()
    {
        var numbers = node.Calls.Where((_, i) => _calls[i].IsRowNumber).Select(call => call.Column).ToList();
        var limits = query.ConditionsOn(node).Concat(_released.NamesRowNumber(node) ? query.ConditionsOn(query.SelectOf(node)) : [])
            .Where(condition => condition.Kind is SqlExpr.Equal or "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO");
        return query.Compiler.Parse(limits.Select(limit => limit.Text))
            .Where(limit => numbers.Contains(query.Compiler.ColumnOf(limit.Object("left"))!))
            .Min(limit => limit.Object("right").WholeNumber());
    }
}
