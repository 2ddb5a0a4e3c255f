namespace Pipeline.Sql;

/// <summary>
/// Splits an aggregation by a window into states of panes and their merge. Checkpoints have the columns by position: the keys with the pane
/// in place of the window, the finer keys, the times of the first and last event if they matter, and the parts of each aggregate.
/// </summary>
internal sealed class PaneStates
{
    private readonly BoundStream _query;
    private readonly AggregateNode _node;
    private readonly TimeWindow _window;
    private readonly List<Assignment> _calls;
    private readonly AggregatePlan _plan;
    private readonly List<(string Name, Assignment Value)> _groups;
    private readonly List<(string Name, Assignment Value)> _finer;
    private readonly List<(string Name, Assignment Value)> _times = [];
    private readonly List<(string Name, Assignment Value)> _states;
    private readonly int _pane;

    /// <param name="query">The query.</param>
    /// <param name="node">The aggregation, whose last key is the end of the window.</param>
    /// <param name="window">The window.</param>
    /// <param name="time">The time of an input row.</param>
    /// <param name="prefersLatest">Whether arg_max over a time takes the last of equal rows.</param>
    public PaneStates(BoundStream query, AggregateNode node, TimeWindow window, SqlExpr time, bool prefersLatest)
    {
        _query = query;
        _node = node;
        _window = window;
        var compiler = query.Compiler;
        var ties = new LogOrder(query);
        _calls = [.. node.Calls.Where(call => !GroupBinder.IsGrouping(call.Value))];
        _plan = new AggregatePlan(compiler, _calls.ConvertAll(compiler.AggregateOf), _calls.ConvertAll(call => call.Column.Type),
            allowsFinerGroups: true, prefersLatest ? ties.PreferLatest : null);
        _pane = node.Groups.ToList().FindIndex(group => group.Column == window.Start);
        _groups = Named(node.Groups.SkipLast(1), SplitNames.Group);
        _groups[_pane] = Integer(SplitNames.Group(_pane), ClockSql.Pane(window.Call, $"epoch_us({time})"));
        _finer = Named(compiler.Define([.. _plan.Keys.Select(compiler.Compile)], areRowWise: true), SplitNames.Distinct);
        _states = Named(compiler.Define([.. _plan.Partials.Select(compiler.Compile)], areRowWise: false), SplitNames.State);
        var ttl = window.Call.Function == WindowCall.Always ? query.Rules.Ttl : null;
        if (ttl is not null) _finer.Add(Integer(WindowedPlan.TtlBucket, ClockSql.Floor($"epoch_us({time})", ttl.Value, 0)));
        if (ttl is not null || window.Call.Function == "session")
            _times = [Integer(WindowedPlan.First, $"epoch_us(min({time}))"), Integer(WindowedPlan.Last, $"epoch_us(max({time}))")];

        Input = ties.Numbered(node.Input, Read);

        (string, Assignment) Integer(string name, string sql) => (name, new(compiler.NewColumn(name, "BIGINT"), compiler.FromText(sql)));
    }

    /// <summary>The rows that are aggregated.</summary>
    public PlanNode Input { get; }

    /// <summary>The columns that it reads of them.</summary>
    public IEnumerable<PlanColumn> Read => All.SelectMany(item => item.Value.Value.Columns).Distinct();

    /// <summary>The rows of the aggregation, from the states of whole windows.</summary>
    public PlanNode Merged => new SqlNode(_plan.MergeSql(_node, StateTypes, _node.Sets, [])(TableState.Rows), _node.Columns);

    public IReadOnlyList<string> Description => [.. _calls.Zip(_plan.Kinds, (call, kind) => $"{call.Value.Title}: {kind}")];

    /// <summary>The aggregates whose state grows with each event, unless a window ends it.</summary>
    public IReadOnlyList<string> Warnings => [.. _calls.Zip(_plan.Kinds).Where(call => call.Second == CollectingAggregates.AllValues)
        .Select(call => $"The state grows without bound: {call.First.Value.Title} stores every value. Group by a window; or, for the "
            + "latest row of a key, use QUALIFY row_number() OVER (PARTITION BY … ORDER BY … DESC) = 1.")];

    private List<(string Name, Assignment Value)> All => [.. _groups, .. _finer, .. _times, .. _states];

    private List<string> StateTypes => _states.ConvertAll(state => state.Value.Column.Type);

    /// <summary>Why a checkpoint cannot hold the states of an aggregation; null if it can.</summary>
    public static string? FindProblem(ExpressionCompiler compiler, AggregateNode node)
    {
        var calls = node.Calls.Where(call => !GroupBinder.IsGrouping(call.Value)).ToList();
        var plan = new AggregatePlan(
            compiler, calls.ConvertAll(compiler.AggregateOf), calls.ConvertAll(call => call.Column.Type), allowsFinerGroups: true);
        var types = node.Groups.Select(group => group.Column.Type)
            .Concat(compiler.Types([.. plan.Keys.Select(compiler.Compile)]))
            .Concat(compiler.Types([.. plan.Partials.Select(compiler.Compile)]));
        return types.FirstOrDefault(type => ParquetCarrier.Exact(type) is null) is not { } unfit ? null
            : $"A stream's state cannot store the type {unfit}. Name the fields of a tuple, as in {{a: x, b: y}}; cast other values";
    }

    public string PartialSql(PlanNode input)
    {
        var values = All.ConvertAll(item => item.Value);
        var keys = _groups.Count + _finer.Count;
        var partial = StreamShape.Optimize(new AggregateNode(input, values[..keys], values[keys..]));
        return PlanColumn.Canonicalize(SqlNode.Writer.Write(partial, All.ConvertAll(item => item.Name)));
    }

    public WindowedPlan Layout(IReadOnlyList<string> keyNames, string finalSql)
    {
        var pane = _groups[_pane].Name;
        var eventTime = _query.Sources[0].TimeColumn;
        var call = _window.Call with
        {
            TimeColumn = _query.Windows.LastOrDefault()?.Window.Call.TimeColumn is { } time && SqlNames.Same(time, StoredTable.Enqueued)
                ? StoredTable.Enqueued : eventTime,
        };
        var block = Schema([.. Named(_node.Groups, SplitNames.Group), .. _finer.Take(_plan.Keys.Count), .. _states]);
        var isGrandTotal = call.Function == WindowCall.Always && _groups.Count == 1;
        return new WindowedPlan(
            call, keyNames, pane, [.. _groups.Select(group => group.Name).Except([pane])], _finer.ConvertAll(key => key.Name), Schema(All),
            _plan.Merges(StateTypes), finalSql.Contains(SplitNames.Order, StringComparison.Ordinal), LooksAcrossGroups: false,
            TableState.Rows, block, SplitNames.Group(_groups.Count), finalSql)
        {
            EmptyStateSql = _query.Rules.EmptyWindows || isGrandTotal ? EmptySql() : null,
            Ttl = _query.Rules.Ttl,
        };
    }

    private static List<(string Name, Assignment Value)> Named(IEnumerable<Assignment> values, Func<int, string> name) =>
        [.. values.Select((value, i) => (name(i), value))];

    private static List<ColumnSchema> Schema(List<(string Name, Assignment Value)> items) =>
        items.ConvertAll(item => new ColumnSchema(item.Name, item.Value.Column.Type));

    private string EmptySql()
    {
        var items = _states.ConvertAll(state => $"{state.Value.Value} AS {state.Name}");
        // One null value, which the aggregates skip: without any, the window would have no row.
        if (_plan.CountsValues) items[^1] = $"1 AS {_states[^1].Name}";
        return $"SELECT {SqlWriter.List(items.Prepend($"count(*) AS {SplitNames.Order}"))} FROM {ExpressionCompiler.NoRows([.. Read])}";
    }
}
