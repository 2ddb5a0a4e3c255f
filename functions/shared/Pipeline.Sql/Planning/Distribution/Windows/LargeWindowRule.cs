namespace Pipeline.Sql;

/// <summary>Places window functions whose partitions are too large for one task, as without PARTITION BY.</summary>
internal sealed class LargeWindowRule(Distributor distributor)
{
    // Each task gets a row for each partition.
    private const int MaxPartitions = 1_000;

    private ExpressionCompiler Compiler => distributor.Compiler;

    private Exchanges Exchanges => distributor.Exchanges;

    /// <summary>Whether the rows with equal keys are more than one task should get.</summary>
    public bool AreLarge(Placement input, IReadOnlyList<SqlExpr> keys)
    {
        var sizes = Exchanges.Sizes;
        if (!sizes.MayShuffle || input.Colocates(keys) || Exchanges.FitsOneTask(input)) return false;
        var partitions = Exchanges.Estimator.Distinct(Compiler.Define(keys, areRowWise: true).Select(key => key.Column));
        return partitions <= MaxPartitions
            && Exchanges.Estimator.MaxBytes(input.Plan) / partitions > Math.Max(2 * sizes.TaskBytes, sizes.OneTaskBytes);
    }

    /// <summary>Places those of some calls that need this rule, if it can place all of those.</summary>
    /// <returns>The rows with their values, and the other calls.</returns>
    public (Placement Rows, IReadOnlyList<Assignment> Others) Place(Placement input, IReadOnlyList<Assignment> calls)
    {
        List<Assignment> large = [.. calls.Where(call => AreLarge(input, call.PartitionBy))];
        List<WindowCallTree> trees =
            [.. large.Zip(Compiler.Parse(large.Select(call => call.Value.Text)), (call, tree) => new WindowCallTree(Compiler, call, tree))];
        if (!trees.TrueForAll(call => IsTotal(call) || BucketedWindows.Supports(Compiler, call))) return (input, calls);
        foreach (var same in trees.GroupBy(call => call.Specification))
        {
            input = same.First().Orders.Count == 0
                ? PlaceTotals(input, [.. same]) : new BucketedWindows(distributor, [.. same]).Place(input);
        }

        return (input, [.. calls.Except(large)]);
    }

    /// <summary>Joins rows with a small table that was computed from them, and that has one row for each value of the keys.</summary>
    public static Placement JoinBack(Placement rows, IReadOnlyList<Assignment> keys, PlanNode table)
    {
        var broadcast = new ExchangeNode(table, 0, []) { IsShared = true };
        List<SqlExpr> conditions = [.. keys.Select(key => SqlExpr.Compare(SqlExpr.NotDistinct, key.Value, SqlExpr.Of(key.Column)))];
        return rows.Then(own => new JoinNode(own, broadcast, JoinKind.Left, JoinMethod.Regular, conditions) { RightReadsLeft = true });
    }

    /// <summary>The rows in a form that several stages can read: stored, unless computing them again gives the same ones.</summary>
    public Placement MakeRepeatable(Placement input)
    {
        if (input.Plan.OwnNodes().All(GivesSameRowsTwice)) return input;
        var key = RandomValues.NewKey(Compiler);
        return Exchanges.Hash(input.Then(rows => rows.Extend(key)), Exchanges.KeysOf([SqlExpr.Of(key.Column)]), isShared: true);
    }

    private static bool IsTotal(WindowCallTree call) =>
        call is { IsAggregate: true, IsPlain: true, Orders: [], Extent: WindowExtent.Partition };

    private static bool GivesSameRowsTwice(PlanNode node) => !RandomValues.AreDrawnBy(node)
        && node is ScanNode or ExchangeNode or FilterNode or ProjectNode or UnnestNode or SetNode or InnerJoinNode or ApplyNode
            or JoinNode { Method: JoinMethod.Regular };

    // An aggregate over whole partitions is an aggregation, whose result each task joins with its rows.
    private Placement PlaceTotals(Placement input, List<WindowCallTree> calls)
    {
        var columns = input.Plan.Columns;
        input = MakeRepeatable(input);
        var keys = Compiler.Define(calls[0].Partitions, areRowWise: true);
        var totals = calls.ConvertAll(call => new Assignment(call.Call.Column, Compiler.FromText(call.AggregateSql(call.Name))));
        var table = distributor.Aggregates.Place(new AggregateNode(input.Plan, keys, totals), input);
        return JoinBack(input, keys, Exchanges.Gather(table, "a window function needs the totals of all partitions").Plan)
            .Then(rows => rows.Select([.. columns, .. totals.Select(total => total.Column)]));
    }
}
