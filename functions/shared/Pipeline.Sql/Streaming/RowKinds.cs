namespace Pipeline.Sql;

/// <summary>
/// Derives the kind of each operator's rows from those of its inputs.
/// <code>
/// select k, max(n) from (select k, count(*) as n from events where x > 0 group by k, tumble(t, '1m')) group by k
///
/// Aggregate by k              ChangingRows: it looks across windows
///   Aggregate by k, window    WindowRows
///     TimeWindow, Filter      AppendedRows
///       Scan events           AppendedRows
/// </code>
/// </summary>
internal sealed class RowKinds(BoundStream query)
{
    private const string UseHub = "send the rows to a hub and continue in a stream that reads that hub";

    private readonly ReleasedPlans _released = new(query);

    public static async Task<StreamRows> DeriveAsync(BoundStream query) =>
        query.Windows.FirstOrDefault(window => !query.Changes(window)) is { } aside
            ? query.Unbounded(aside, "Windows apply to events, not reference tables")
            : await new RowKinds(query).OfAsync(query.Root);

    private async Task<StreamRows> OfAsync(PlanNode node)
    {
        SqlNesting.EnsureStack();
        var inputs = new List<StreamRows>();
        foreach (var input in node.Inputs.Where(query.Changes)) inputs.Add(await OfAsync(input));
        return (node, inputs) switch
        {
            (ScanNode scan, _) => OfSource(scan),
            (JoinNode join, [var left, _]) when query.CanSplit && TemporalJoin.Is(query, join) =>
                new TemporalJoin(query, join).Derive(left),
            _ when inputs.Find(input => input is ChangingRows) is { } changing => changing,
            (_, [WindowRows windows]) => OverWindows(node, windows),
            (_, [TotalRows totals, ..]) => OverTotals(node, totals, inputs),
            (AggregateNode aggregate, [var input]) => OfAggregate(aggregate, input),
            (SortNode { Limit: "" }, [BufferedRows { IsTemporalJoin: true } input]) => input,
            (not SortNode, [var input]) when query.IsStateless(node) => input,
            _ when inputs.Exists(input => input is not AppendedRows) => query.Unbounded(node,
                $"A SELECT around a stream-stream join or OVER can only filter and project. For anything else, {UseHub}"),
            (SetNode, _) when query.IsStateless(node) => inputs[0],
            _ when _released.StoresRowsAround(node) => query.Unbounded(node, WhyUnbounded(node)),
            (WindowNode window, _) when query.ReadsEvents(node) =>
                await new OverRule(query, window).DeriveAsync(),
            (JoinNode { Method: JoinMethod.Asof } join, [_, _]) => new AsofJoin(query, join).Derive(),
            (InnerJoinNode or JoinNode { Method: JoinMethod.Regular }, [_, _]) when query.ReadsEvents(node) =>
                await new IntervalJoin(query, node).DeriveAsync(),
            _ => query.Unbounded(node, WhyUnbounded(node)),
        };
    }

    private StreamRows OfSource(ScanNode scan) => query.EventsOf(scan).Rules switch
    {
        _ when TemporalFilter.IsIn(query.Root) => query.Unbounded(scan, TemporalFilter.Advice),
        { HasDeletes: false } => new AppendedRows(),
        { Retracts: true } when query.Sources.Count == 1 => new RetractedRows(),
        _ => query.Unbounded(scan, "The rows of a table can change"),
    };

    private string WhyUnbounded(PlanNode node) => node switch
    {
        SortNode { Keys: [] } => "LIMIT cannot be applied to an unbounded stream. Group by a window: LIMIT then applies per window",
        SortNode => "ORDER BY cannot be applied to an unbounded stream. Group by a window: ORDER BY then applies per window",
        DistinctNode => "DISTINCT cannot be applied to an unbounded stream. Use the stream's \"deduplicate\", or group by "
            + WindowCall.Example("tumble", query.Sources[0].TimeColumn),
        WindowNode => "OVER must be in the SELECT that reads the stream. Or group by a window to apply it per window",
        SetNode => "Each side of a UNION, INTERSECT or EXCEPT must read a stream",
        OpaqueNode opaque => $"A stream cannot run this query: {opaque.WhyNotSplit ?? "PIVOT, UNPIVOT and SUMMARIZE need all rows"}",
        _ when node.Inputs.Count(query.Changes) == 1 =>
            "Reference tables must be joined with JOIN or LEFT JOIN, with the events on the left",
        _ => "A stream-stream join needs an equality for each source, or two sources with a lower and an upper time bound",
    };

    private StreamRows OfAggregate(AggregateNode node, StreamRows input)
    {
        var first = new Aggregation(node, input, query.SelectOf(node));
        var window = TimeWindowNode.Below(node);
        var problem = input switch
        {
            _ when first.Select.Syntax!.Text("aggregate_handling") == "FORCE_AGGREGATES" =>
                "Running totals need explicit grouping keys. List the columns instead of GROUP BY ALL",
            _ when PerWindowRows.FindProblem(first.Select.Syntax!) is { } modifier => modifier.Message,
            _ when window?.IsReadBy(node) == true => "Omit window_start and window_end from GROUP BY: the window stands for them",
            _ when first.Select.OuterColumns().Count > 0 || _released.StoresRowsFor(first) => "This aggregation needs all events",
            _ when WhyNotSplit(first) is { } reason => $"A stream cannot run this query: {reason}",
            BufferedRows joined => ProblemOfJoin(joined, window),
            _ when query.Scans(node).Count() > 1 => "Windows over several sources must be the same tumble, hop or cumulate of event time",
            RetractedRows when Retractions.FindProblem(query, node) is { } retraction => retraction,
            _ => ProblemOfTime(node, window),
        };
        problem ??= PaneStates.FindProblem(query.Compiler, node);
        if (problem is not null) return query.Unbounded(node, problem);
        return window is null ? new TotalRows(first) : new WindowRows(first, window);
    }

    // A join is one statement, so only the collations of its rows are at stake.
    private string? WhyNotSplit(Aggregation first)
    {
        if (query.CanSplit) return null;
        var selects = first.Select.Descendants().Where(node => node.Syntax is not null).ToList();
        if (first.Input is BufferedRows)
        {
            var checks = query.Rules.Layout >= StateLayout.Release16 ? selects : [first.Select];
            var expressions = checks.SelectMany(select => RowWise.OwnExpressions(select.Syntax!));
            return expressions.Any(Ordering.IsNeededLater) ? PlanBuilder.LosesCollation : null;
        }

        return selects.SelectMany(select => select.Syntax!.Everything()).Any(Ordering.IsNeededLater) ? PlanBuilder.LosesCollation
            : selects.Find(select => select.WhyNotSplit is not null)?.WhyNotSplit;
    }

    private string? ProblemOfJoin(BufferedRows joined, TimeWindowNode? window)
    {
        if (joined.OnTime.Count > 0 && !joined.IsTemporalJoin)
            return $"Only inner and temporal joins can be grouped in the same query. For other joins and OVER, {UseHub}";
        var times = query.Scans(joined.Node).Where(scan => !query.EventsOf(scan).Rules.HasDeletes).Select(query.TimeOf);
        if (query.FollowsTimeThroughSubqueries)
            times = times.OfType<PlanColumn>().SelectMany(own => StreamShape.CopiesOf(own, joined.Node));
        return window is null || (window.Time.AsColumn is { } time && times.Contains(time)) ? null
            : "A window over a join must use the event time of one side";
    }

    private string? ProblemOfTime(AggregateNode node, TimeWindowNode? window)
    {
        var time = query.Sources[0].TimeColumn;
        if (window?.Window.Call.TimeColumn is { } name)
        {
            return SqlNames.Same(name, time) || SqlNames.Same(name, StoredTable.Enqueued) ? null
                : $"A window must use the column that drives the watermark. Use {time} or {StoredTable.Enqueued}";
        }

        return query.Rules.Ttl is null || node.Input.Columns.Contains(query.TimeOf(query.Scans(node).First())) ? null
            : $"state.ttl needs the column {time} in FROM. Select it in the subquery";
    }

    // Over stored events, an operator sees all windows. It must give the same where it sees one at a time.
    private StreamRows OverWindows(PlanNode node, WindowRows rows)
    {
        if (query.AreInOneSelect(node, rows.Last)) return rows;
        var window = rows.Last.Window;
        return node switch
        {
            TimeWindowNode outer when !outer.Window.Call.IsMadeOf(window.Call) => query.Unbounded(node,
                "Nested windows must contain whole tumbling windows: use tumble, hop or cumulate with multiples of the inner size, "
                + $"such as hours over minutes. Otherwise {UseHub}"),
            TimeWindowNode outer when !Holds([outer.Time], window.Start) => query.Unbounded(node,
                "Windows are grouped by their start time. Select window_start in the subquery, and use tumble(window_start, '1 hour')"),
            TimeWindowNode outer => rows with { Last = outer },
            AggregateNode aggregate when aggregate.Sets.All(set => IsByWindow([.. set.Select(i => aggregate.Groups[i].Value)])) => rows,
            WindowNode over when over.Calls.All(call => IsByWindow(call.PartitionBy)) => rows,
            not SortNode when query.IsStateless(node) => rows,
            _ => query.Unbounded(node, "Window results are unbounded, so they must be grouped or partitioned by window_start and "
                + $"window_end. Otherwise {UseHub}"),
        };

        bool IsByWindow(IReadOnlyList<SqlExpr> keys) => window.Call.Function switch
        {
            "tumble" or "hop" or "sliding" => Holds(keys, window.Start) || Holds(keys, window.End),
            "cumulate" => Holds(keys, window.End),
            _ => Holds(keys, window.Start) && Holds(keys, window.End),
        };

        bool Holds(IReadOnlyList<SqlExpr> keys, PlanColumn bound) =>
            StreamShape.CopiesOf(bound, node).Overlaps(keys.Select(key => key.AsColumn).OfType<PlanColumn>());
    }

    // A CTE of totals may be read any number of times.
    private StreamRows OverTotals(PlanNode node, TotalRows rows, List<StreamRows> inputs)
    {
        if (rows.First.Input is BufferedRows && !query.AreInOneSelect(node, rows.First.Node))
            return query.Unbounded(node, $"Totals of a join must be in the outermost SELECT. Otherwise {UseHub}");
        var areSame = inputs.TrueForAll(input => input is TotalRows other && other.First.Select.Syntax == rows.First.Select.Syntax);
        return areSame && !_released.StoresRowsOverTotals(node) ? rows : query.Unbounded(node, WhyUnbounded(node));
    }
}
