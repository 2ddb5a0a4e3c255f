namespace Pipeline.Sql;

/// <summary>
/// Plans windows and running totals. The first aggregation is split as in a batch job, but its partial step groups by panes of time where
/// its final step groups by windows. All operators above it run over one window at a time.
/// <code>
/// select k, avg(x) from events group by k, hop(t, '10s', '1m') having count(*) > 2
///
/// partial, for each batch:     Aggregate sum(x), count(x), count(*) by k, pane of 10s ← Scan events
/// final, as windows close:     Project ← Filter ← merge the states by k, start, end
/// </code>
/// Running totals have one pane and one window. With windows of windows, the panes are those of the outermost one, and the others are
/// plain grouping keys.
/// </summary>
internal sealed class PaneRule(BoundStream query, Aggregation first)
{
    private readonly ExpressionCompiler _compiler = query.Compiler;
    private readonly ReleasedPlans _released = new(query);
    private readonly TimeWindowNode? _inner = TimeWindowNode.Below(first.Node);
    private readonly TimeWindow _window = query.Windows.FirstOrDefault()?.Window
        ?? new TimeWindow(new WindowCall(WindowCall.Always, query.Sources[0].TimeColumn, 0, 0, 0), query.Compiler);

    private bool IsTotal => _inner is null;

    private PerWindow ByWindow => new(_compiler, _window.Start, _window.End);

    /// <param name="root">The query, or the SELECT of running totals within it.</param>
    public StatePlan Plan(PlanNode root)
    {
        var grouped = GroupByOutermostWindow();
        var retractions = first.Input is RetractedRows ? new Retractions(query, grouped, IsTotal) : null;
        var states = new PaneStates(
            query, retractions?.Sums ?? grouped, _window, Time(), prefersLatest: IsTotal && first.Input is AppendedRows);
        var merged = retractions?.Finish(states.Merged) ?? states.Merged;
        if (_inner is not null && _inner.Window != _window)
            merged = merged.Extend(Bounds(_inner.Window, SqlExpr.Of(_inner.Window.Start))[1]);

        var keys = Enumerable.Range(0, grouped.Groups.Count - 1).Where(key => grouped.Groups[key].Column != _window.Start).ToList();
        var names = keys.ConvertAll(key =>
            grouped.Groups[key].Column == _inner?.Window.Start ? "the inner window" : GroupKeys.NameOf(query, first, key));
        var state = Partition(states.Layout(names, FinalSql(root, merged)), root, keys);
        var result = ReferenceEquals(first.Select, query.Root) ? _released.ResultOfGroups(first.Input is BufferedRows) : query.Result;
        StatePlan plan = first.Input is BufferedRows joined
            ? OverJoin(joined, states, state, result)
            : new WindowPlan(result, [states.PartialSql(states.Input)], state);
        return plan with
        {
            Description = [.. plan.Description, .. retractions is null ? states.Description : []],
            Warnings = IsTotal && query.Rules.Ttl is null ? states.Warnings : [],
            ResultKey = IsTotal ? GroupKeys.OfResult(query) : null,
            RetractsThroughReferences = retractions is not null && query.References(first.Node).Any(),
        };
    }

    private SqlExpr Time() => _inner?.Time ?? (query.Rules.Ttl is not null && first.Input is not BufferedRows
        ? SqlExpr.Of(query.TimeOf(query.Scans(first.Node).First())!)
        : new SqlExpr("make_timestamp(0)", []));

    // The end of a window is the last key. That of an inner window follows from its start.
    private AggregateNode GroupByOutermostWindow()
    {
        if (_inner is null) return ByWindow.GroupBy(first.Node);
        var node = first.Node with { Input = StreamShape.Replace(first.Node.Input, _inner, _inner.Input) };
        if (_inner.Window == _window) return node;
        var start = Bounds(_inner.Window, _inner.Time)[0];
        return ByWindow.GroupBy(node with
        {
            Groups = [.. node.Groups.SkipLast(1).Select(group => group.Column == start.Column ? start : group)],
            Sets = [.. node.Sets.Select(set => set.Where(key => key < node.Groups.Count - 1).ToList())],
        });
    }

    // The start and the end of the tumbling window that holds a time.
    private Assignment[] Bounds(TimeWindow window, SqlExpr time)
    {
        var bounds = StoredWindow.Of(window.Call, keys: 0);
        SqlExpr At(string sql) =>
            _compiler.FromText(sql.Replace(StoredWindow.Time, $"CAST({time} AS TIMESTAMP)", StringComparison.Ordinal));
        return [new(window.Start, At(bounds.Start)), new(window.End, At(bounds.End))];
    }

    private string FinalSql(PlanNode root, PlanNode merged)
    {
        // The keys of the last ORDER BY need not be selected.
        var sort = (root is ProjectNode { Input.Syntax: null } project ? project.Input : root) as SortNode;
        var body = sort is { Limit: "" } ? sort.Input : sort ?? root;
        var rows = ByWindow.Carry(Lower(PerWindow.Scope(_compiler, body with { Syntax = null })), node => IsFirst(node) ? merged : null)!;
        var sorted = new SortNode(rows, [.. Ascending([_window.End, _window.Start]), .. sort?.Keys ?? [], .. Ascending(root.Columns)]);
        var items = root.Columns.Select((column, i) => $"{column} AS {SplitNames.Column(i)}");
        return PlanColumn.Canonicalize($"SELECT {_window.Start} AS {WindowedPlan.Start}, {_window.End} AS {WindowedPlan.End}, "
            + $"{SqlWriter.List(items)} FROM ({SqlNode.Writer.Write(sorted)})");

        static IEnumerable<SortKey> Ascending(IEnumerable<PlanColumn> columns) => columns.Select(column => SortKey.By(column));

        bool IsFirst(PlanNode node) => node is AggregateNode aggregate && ReferenceEquals(aggregate.Groups, first.Node.Groups);

        PlanNode Lower(PlanNode node) => IsFirst(node) ? node : node.MapInputs(Lower) switch
        {
            TimeWindowNode outermost when outermost.Window == _window => outermost.Input,
            TimeWindowNode between => between.Input.Extend(Bounds(between.Window, between.Time)),
            var other => other,
        };
    }

    // States are hash-partitioned by the keys that every grouping set has, unless an operator needs all rows of a window.
    private WindowedPlan Partition(WindowedPlan state, PlanNode root, List<int> keys)
    {
        var stateful = query.Stateful(root).Count - query.Stateful(first.Node).Count;
        if (stateful > 0) return state.PartitionedBy([]);
        var common = keys.Index().Where(key =>
            query.Rules.Layout == StateLayout.Release10 || first.Node.Sets.All(set => set.Contains(key.Item)));
        return state.PartitionedBy(common.Select(key => state.PartitionColumnOf(key.Index) with { Results = ResultsOf(key.Item) }));

        List<int> ResultsOf(int key) => IsTotal && _released.IsSelected(first.Node, key, needsName: false)
            ? root.PositionsOf(StreamShape.CopiesOf(first.Node.Groups[key].Column, root))
            : [];
    }

    // The joined rows go through a table, which the partial step reads in place of events.
    private JoinedWindowPlan OverJoin(BufferedRows joined, PaneStates states, WindowedPlan state, IReadOnlyList<ColumnSchema> result)
    {
        var rows = new ProjectNode(
            states.Input, [new(_compiler.NewColumn("time", "TIMESTAMP"), Time()), .. states.Read.Select(Assignment.Keep)]);
        var scan = query.ScanOf(JoinedWindowPlan.Table, rows.Columns);
        var history = joined.Plan(rows);
        var events = history.Tables.Where(table => !table.Events.Rules.HasDeletes).ToList();

        // Groups are whole in one partition if they are told apart by what brings the events together.
        var areApart = !state.LooksAcrossGroups && first.Node.Sets.Count == 1 && (!IsTotal || query.Rules.Layout <= StateLayout.Release11)
            && events[0].Keys.Index().All(key => first.Node.Groups.Index().Any(group =>
                IsKey(group.Item.Value.AsColumn, key.Index) && _released.KeepsName(first.Node, group.Index)));
        var tables = history.Tables.Select(table => table with
        {
            Reach = events.Contains(table) ? 0 : table.Reach,
            Keys = areApart ? table.Keys : [],
        });
        return new JoinedWindowPlan(result, [states.PartialSql(scan.Rename(rows.Columns))], state, history with { Tables = [.. tables] },
            new EventTable(scan.Table, "", scan.Read[0].Title))
        {
            Delay = events.Max(table => table.Reach),
            Description = joined.Description,
        };

        bool IsKey(PlanColumn? column, int key) => column is not null && SqlNames.Same(column.Title, events[0].Keys[key])
            && events.Exists(table => column.QualifiedTitle == $"{table.Events.Schema.Name}.{table.Keys[key]}");
    }
}
