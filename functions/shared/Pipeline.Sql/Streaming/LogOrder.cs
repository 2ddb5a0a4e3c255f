namespace Pipeline.Sql;

/// <summary>
/// Breaks ties between events of the same time by their order in the log, so that "the latest" is the one that was sent last.
/// <code>
/// row_number() over (partition by id order by t desc)   →   row_number() over (partition by id order by t desc, arrival desc)
/// arg_max(status, t)                                    →   arg_max(status, t order by arrival desc)
/// </code>
/// </summary>
internal sealed class LogOrder(BoundStream query)
{
    private readonly PlanColumn _arrival = query.Compiler.NewColumn(StoredTable.Arrival, "HUGEINT");

    /// <summary>Rewrites a plan over stored events.</summary>
    public PlanNode Rewrite(PlanNode node)
    {
        if (node is not UnaryNode unary || query.IsStateless(node) || !IsEvents(unary.Input)) return node.MapInputs(Rewrite);
        UnaryNode ordered = unary switch
        {
            WindowNode window => window with { Calls = [.. window.Calls.Select(OfRank)] },
            SortNode sort => sort with { Keys = [.. sort.Keys, .. TieBreaker(sort.Keys)] },
            AggregateNode aggregate => aggregate with { Calls = [.. aggregate.Calls.Select(OfAggregate)] },
            _ => unary,
        };
        return ordered.Expressions.Any(value => value.Columns.Contains(_arrival))
            ? (ordered with { Input = query.Expose(unary.Input, _arrival) }).Select(node.Columns)
            : node;
    }

    /// <summary>The state of an aggregate over <see cref="Numbered"/> events. It has the same columns as before.</summary>
    public AggregateState PreferLatest(AggregateCall call, AggregateState state)
    {
        if (!IsLatest(call)) return state;
        if (state.Kind == CollectingAggregates.AllValues)
            return state with { Final = state.Final.Replace("unnest({0})", "unnest(list_reverse({0}))", StringComparison.Ordinal) };
        var version = $"CAST(epoch_us({AggregateState.Argument(1)}) AS HUGEINT) * {SqlText.Number(1L << 32)} + {_arrival}";
        return state with
        {
            Partials = [$"arg_max({AggregateState.Argument(0)}, {version})", state.Partials[1]],
            Merges = [$"arg_max({{0}}, {{1}} ORDER BY {SplitNames.Order} DESC)", state.Merges[1]],
        };
    }

    /// <summary>A plan over a batch of events with their numbers, if some expressions need these.</summary>
    public PlanNode Numbered(PlanNode plan, IEnumerable<PlanColumn> needed) => !needed.Contains(_arrival) ? plan
        : new PerWindow(query.Compiler, _arrival).Carry(plan, node =>
            query.SourceOf(node) < 0 ? null : new WindowNode(node, [new(_arrival, new SqlExpr("row_number() OVER ()", []))]))!;

    private bool IsEvents(PlanNode plan) =>
        query.Changes(plan) && query.Stateful(plan) is [] && query.Scans(plan).All(scan => !query.EventsOf(scan).Rules.HasDeletes);

    private bool IsTime(SqlExpr value) => query.Compiler.Types([value]) is ["TIMESTAMP" or "TIMESTAMP WITH TIME ZONE"];

    private bool IsLatest(AggregateCall call) =>
        call is { Name: "arg_max" or "argmax" or "max_by" or "arg_max_null", Arguments: [_, var time], Orders: [], IsDistinct: false }
        && IsTime(query.Compiler.Compile(time));

    private List<SortKey> TieBreaker(IEnumerable<SortKey> order) =>
        [.. order.Where(key => IsTime(key.Value)).Take(1).Select(key => SortKey.By(_arrival, key.IsDescending))];

    private Assignment OfRank(Assignment item) =>
        new OverCall(query.Compiler, item) is { IsRowNumber: true } call ? call.With([], TieBreaker(call.Order)) : item;

    private Assignment OfAggregate(Assignment item)
    {
        var call = query.Compiler.AggregateOf(item);
        if (!IsLatest(call)) return item;
        var filter = call.Filter is { } condition ? $" FILTER ({query.Compiler.Print(condition)})" : "";
        var arguments = SqlWriter.List(call.Arguments.Select(query.Compiler.Print));
        return item with { Value = query.Compiler.FromText($"{call.Name}({arguments} ORDER BY {_arrival} DESC){filter}") };
    }
}
