namespace Pipeline.Sql;

/// <summary>Tells scans how few of their rows are needed, so that they skip files. It changes no operator.</summary>
internal sealed class DemandPushdown(ExpressionCompiler compiler)
{
    private static readonly SqlExpr s_false = new("false", []);

    /// <summary>The plan with the <see cref="ScanNode.Demand"/> and the <see cref="ScanNode.Guards"/> of its scans.</summary>
    public PlanNode Run(PlanNode plan) => Push(plan, null, []);

    private static bool IsConstant(SqlExpr condition) => condition is { Columns: [], IsVolatile: false };

    private static RowDemand? DemandOf(SortNode sort) => sort switch
    {
        { Top: { } top, Keys: [] } => new FirstRows(top),
        { Top: { } top, Keys: [var first, ..] } => new TopRows(top, [first]),
        _ => null,
    };

    private PlanNode Push(PlanNode node, RowDemand? demand, IReadOnlyList<SqlExpr> guards)
    {
        return node switch
        {
            ScanNode scan => scan with { Demand = scan.Conditions.Count == 0 ? demand?.Over(Own(scan)) : null, Guards = guards },
            FilterNode filter => filter with { Input = Push(filter.Input, null, [.. guards, .. filter.Conditions.Where(IsConstant)]) },
            SortNode { Top: 0 } none => none with { Input = Push(none.Input, null, [s_false]) },
            SortNode sort => Into(sort, DemandOf(sort)),
            AggregateNode aggregate => Into(aggregate, DemandOf(aggregate)),
            ProjectNode project => Into(project, demand?.Over(column => InputOf(project, column))),
            SetNode { IsUnion: true } union => union.MapInputs(side =>
                Push(side, demand?.Over(column => side.Columns[union.PositionsOf([column])[0]]), guards)),

            // Each row of their first input is in their output.
            JoinNode { Kind: JoinKind.Left, Method: JoinMethod.Regular } join =>
                join with { Left = Push(join.Left, demand?.Over(Own(join.Left)), guards), Right = Push(join.Right, null, guards) },
            _ => Into(node, null),
        };

        PlanNode Into(PlanNode parent, RowDemand? needed) => parent.MapInputs(input => Push(input, needed, guards));
    }

    private static Func<PlanColumn, PlanColumn?> Own(PlanNode node) => column => node.Columns.Contains(column) ? column : null;

    // In a correlated subquery, an item may also be a column of the enclosing query.
    private static PlanColumn? InputOf(ProjectNode project, PlanColumn column) =>
        project.Items.First(item => item.Column == column).Value.AsColumn is { } input ? Own(project.Input)(input) : null;

    private TopRows? DemandOf(AggregateNode aggregate)
    {
        if (aggregate is not { Groups: [], Calls: [_, ..] }) return null;
        var orders = new List<SortKey>();
        foreach (var call in compiler.Parse(aggregate.Calls.Select(call => call.Value.Text)).Select(tree => new AggregateCall(tree)))
        {
            if (call is not { Name: "min" or "max", Filter: null, Arguments: [var value] } || compiler.ColumnOf(value) is not { } column
                || !aggregate.Input.Columns.Contains(column))
                return null;
            orders.Add(SortKey.By(column, isDescending: call.Name == "max"));
        }

        return new TopRows(1, orders);
    }
}
