namespace Pipeline.Sql;

/// <summary>Adds exchanges to a logical plan: for each operator, what its inputs need to be partitioned on, and what it then is.</summary>
/// <param name="compiler">That of the plan.</param>
/// <param name="sizes">The sizes of its tables.</param>
/// <param name="sharedColumns">For each CTE, the positions of the columns that it still has.</param>
internal sealed class Distributor(
    ExpressionCompiler compiler, TableSizes sizes, IReadOnlyDictionary<SharedPlan, IReadOnlyList<int>> sharedColumns)
{
    private readonly Dictionary<SharedPlan, Placement> _shared = [];

    public ExpressionCompiler Compiler => compiler;

    public Exchanges Exchanges { get; } = new(compiler, sizes);

    public RuntimeFilters Filters => field ??= new RuntimeFilters(Exchanges.Estimator);

    public AggregateRule Aggregates => new(compiler, Exchanges, this);

    /// <summary>Places an operator and all below it. Its columns keep their order.</summary>
    public Placement Place(PlanNode node) => Apply(node).Then(plan => plan.Select(node.Columns));

    private Placement Apply(PlanNode node) => node switch
    {
        ScanNode scan => PlaceScan(scan),
        SharedNode shared => PlaceShared(shared),
        FilterNode filter when sizes.MayShuffle && RankLimit.Of(filter, compiler) is { } limit =>
            PlaceTopRanks(limit, Place(limit.Window.Input)).Then(filter),
        FilterNode or ProjectNode or UnnestNode => Place(node.Inputs[0]).Then((UnaryNode)node),
        AggregateNode aggregate => Aggregates.Place(aggregate, Place(aggregate.Input)),
        WindowNode window => PlaceAnyWindows(window.Calls, Place(window.Input)),
        DistinctNode distinct => PlaceDistinct(distinct, Place(distinct.Input)),
        SortNode sort => PlaceSort(sort, Place(sort.Input)),
        InnerJoinNode join => new JoinRule(this).Place(join),
        JoinNode { Method: JoinMethod.Lateral } join => new SubqueryRule(this).Place(join),
        JoinNode join => new JoinRule(this).Place(join),
        ApplyNode apply => new SubqueryRule(this).Place(apply),
        SetNode set => set.IsUnion ? PlaceUnion(set) : PlaceSetComparison(set),
        OpaqueNode { Sources: [var source] } opaque => PlaceOpaque(opaque, Place(source.Plan)),
        _ => new Placement(node.MapInputs(input => GatherForOpaque(Place(input)))),
    };

    /// <summary>Removes duplicates within each task, where they do not matter and would otherwise be moved.</summary>
    public static Placement Deduplicate(Placement input) =>
        input.IsSingle || input.Plan.Columns.Count == 0 ? input : input.Then(new DistinctNode(input.Plan, [], []) { IsPartial = true });

    /// <summary>Keeps the first rows of each task, and then of all.</summary>
    public Placement PlaceSort(SortNode sort, Placement input)
    {
        if (sort.Top is { } top && !input.IsSingle)
            input = input.Then(sort with { Limit = $" LIMIT {SqlText.Number(top)}", IsPartial = true });
        return Exchanges.Gather(input, sort.Keys.Count > 0 ? "ORDER BY needs all rows" : "LIMIT needs all rows").Then(sort);
    }

    /// <summary>Some columns of a random sample of about so many rows, in one task.</summary>
    public PlanNode Sample(Placement input, IReadOnlyList<PlanColumn> columns, long size)
    {
        var random = RandomValues.NewKey(Compiler);
        var drawn = input.Then(rows => new ProjectNode(rows, [.. columns.Select(Assignment.Keep), random]), _ => null);

        // Each task draws its share, and a little more. With the whole size from each, the samples would not fit their merges.
        if (!drawn.IsSingle) drawn = drawn.Then(Top(drawn.Plan, Math.Min(size, 1 + (5 * size / (4 * drawn.Tasks)))));
        return PlaceSort(Top(drawn.Plan, size), drawn).Plan;

        SortNode Top(PlanNode rows, long count) => new(rows, [SortKey.By(random.Column)], $" LIMIT {SqlText.Number(count)}", count);
    }

    private Placement PlaceScan(ScanNode scan)
    {
        var table = sizes.Of(scan.Table.Name);
        if (!sizes.IsSplit(scan.Table.Name)) return new Placement(scan);
        var tasks = Math.Ceiling(table.Tasks * Exchanges.Estimator.BytesRead(scan) / Math.Max(1, table.Bytes));
        return new Placement(scan with { IsSplit = true }, (int)Math.Clamp(tasks, 1, Math.Max(1, table.Tasks)));
    }

    private Placement PlaceShared(SharedNode node)
    {
        var columns = sharedColumns[node.Plan].Zip(node.Plan.Root.Columns).ToDictionary();
        if (!_shared.TryGetValue(node.Plan, out var stored))
        {
            var input = Place(node.Plan.Root);
            // A stream has no stage for a CTE. One that reads others could double the SQL with each.
            var isInlined = !sizes.MayShuffle && !input.Plan.Descendants().Any(below => below is ExchangeNode) && input.IsSingle;
            var keys = node.Plan.JoinKeys.Where(columns.ContainsKey).Select(position => columns[position]).ToList();
            _shared[node.Plan] = stored = input.IsSingle || Exchanges.FitsOneTask(input) || columns.Count == 0
                ? new Placement(Exchanges.Broadcast(input, "a CTE is read more than once") with { IsShared = !isInlined })
                : Exchanges.Hash(input, Exchanges.KeysOf((keys.Count > 0 ? keys : [.. columns.Values]).Select(SqlExpr.Of)), isShared: true);
        }

        List<Assignment> items = [.. node.Read.Select(read => new Assignment(read.Column, SqlExpr.Of(columns[read.Position])))];
        return stored.Then(new ProjectNode(stored.Plan, items));
    }

    private Placement PlaceOpaque(OpaqueNode node, Placement input) =>
        new PivotRule(this, node).TryPlace(input) ?? new Placement(node.MapInputs(_ => GatherForOpaque(input)));

    private PlanNode GatherForOpaque(Placement input) => Exchanges.Gather(input, "this PIVOT or recursive CTE needs all rows").Plan;

    private Placement PlaceTopRanks(RankLimit limit, Placement input) => KeepTop(limit, input) is { } few
        ? PlaceWindows(limit.Window.Calls, few) : PlaceAnyWindows(limit.Window.Calls, input);

    private Placement PlaceAnyWindows(IReadOnlyList<Assignment> calls, Placement input)
    {
        var (rows, others) = new LargeWindowRule(this).Place(input, calls);
        return PlaceWindows(others, rows);
    }

    // Brings the rows of each partition to one task.
    private Placement PlaceWindows(IReadOnlyList<Assignment> calls, Placement input)
    {
        if (calls.Any(call => call.PartitionBy.Count == 0)) input = Exchanges.Gather(input, "a window function needs all rows");
        while (calls.Count > 0)
        {
            if (!calls.Any(call => input.Colocates(call.PartitionBy)))
            {
                // One shuffle serves all windows that share a key with the first.
                var keys = calls.Select(call => call.PartitionBy).Aggregate((common, next) =>
                    common.Intersect(next).ToList() is { Count: > 0 } both ? both : common);
                input = Exchanges.Colocate(input, keys, "a window function needs all rows of a partition");
            }

            var ready = calls.ToLookup(call => input.Colocates(call.PartitionBy));
            (input, calls) = (input.Then(new WindowNode(input.Plan, [.. ready[true]])), [.. ready[false]]);
        }

        return input;
    }

    // A row beyond the limit in its task is beyond it in all rows, and no row within the limit ranks behind it.
    private Placement? KeepTop(RankLimit limit, Placement input)
    {
        var (call, tree) = (limit.Call, compiler.Parse([limit.Call.Value.Text])[0]);
        var groups = Exchanges.Estimator.Distinct(compiler.Define(call.PartitionBy, areRowWise: true).Select(key => key.Column));
        if (input.Colocates(call.PartitionBy) || !tree.Objects("orders").Any() || tree.Objects("arg_orders").Any()
            || !(sizes.AlwaysShuffled || 2 * groups * limit.Max * input.Tasks <= Exchanges.Estimator.Rows(input.Plan)))
            return null;
        var rank = call with { Column = compiler.CopyOf(call.Column) };
        return input.Then(rows => new WindowNode(rows, [rank]) { IsPartial = true }
            .Where([limit.Condition(SqlExpr.Of(rank.Column))]).Select(rows.Columns));
    }

    private Placement PlaceDistinct(DistinctNode distinct, Placement input) => input.Colocates(distinct.Keys) ? input.Then(distinct)
        : Exchanges.Colocate(input.Then(distinct with { IsPartial = true }), distinct.Keys, "DISTINCT needs all rows").Then(distinct);

    private Placement PlaceUnion(SetNode union)
    {
        var sides = union.Sides.Select(Place).ToList();
        return sides.TrueForAll(side => side.IsSingle) ? new Placement(union with { Sides = sides.ConvertAll(side => side.Plan) })
            : new Placement([.. sides.Zip(union.Sides).SelectMany(side => side.First.Then(Renaming(side.Second, union.Output)).Fragments)]);
    }

    private static ProjectNode Renaming(PlanNode plan, IReadOnlyList<PlanColumn> columns) => (ProjectNode)plan.Rename(columns);

    private Placement PlaceSetComparison(SetNode set)
    {
        var sides = set.Sides.Select(side => Place(side).Then(Renaming(side, set.Output))).ToList();
        if (!set.Operator.EndsWith(" ALL", StringComparison.Ordinal)) sides = sides.ConvertAll(Deduplicate);
        if (sides.TrueForAll(side => side.IsSingle) || Exchanges.FitsOneTask(sides))
            return new Placement(set with { Sides = sides.ConvertAll(side => Exchanges.Gather(side, "it has a set operation").Plan) });
        var keys = Exchanges.KeysOf(set.Output.Select(SqlExpr.Of));
        return Exchanges.Partitioned(set with { Sides = sides.ConvertAll(side => Exchanges.Hash(side, keys).Plan) }, keys);
    }
}
