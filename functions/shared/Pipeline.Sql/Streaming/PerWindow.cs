namespace Pipeline.Sql;

/// <summary>
/// Carries columns up through a plan, and makes each operator on the way work apart for each of their values.
/// <code>
/// select k, count(*) as n from events group by k, tumble(t, '1m') order by n desc limit 3
///
/// Sort by n desc, limit 3           Filter row_number() over (partition by start, end order by n desc, k) between 1 and 3
///   Project k, n               →      Project k, n, start, end
///     Aggregate by k, start, end        Aggregate by k, start, end
/// </code>
/// </summary>
internal sealed class PerWindow(ExpressionCompiler compiler, params IReadOnlyList<PlanColumn> columns)
{
    /// <summary>Makes OVER, DISTINCT and LIMIT apply to each window, in every SELECT that groups by one.</summary>
    public static PlanNode Scope(ExpressionCompiler compiler, PlanNode plan)
    {
        plan = plan.MapInputs(input => Scope(compiler, input));
        if (plan.Syntax?.ContainsKey(TimeWindow.Clause) != true) return plan;
        var aggregate = plan.Descendants().OfType<AggregateNode>().First();
        var window = TimeWindowNode.Below(aggregate)!.Window;
        return new PerWindow(compiler, window.Start, window.End)
            .Carry(plan, node => ReferenceEquals(node, aggregate) ? node : null)!.Select(plan.Columns);
    }

    /// <param name="node">A plan whose columns are not pruned.</param>
    /// <param name="source">For the operators where the columns come from, a plan that has them; null for the others.</param>
    /// <returns>Null if the plan has no such operator.</returns>
    public PlanNode? Carry(PlanNode node, Func<PlanNode, PlanNode?> source)
    {
        if (source(node) is { } found) return found;
        var inputs = new Queue<PlanNode?>(node.Inputs.Select(input => Carry(input, source)));
        if (inputs.All(input => input is null)) return null;
        return node.MapInputs(input => inputs.Dequeue() ?? input) switch
        {
            ProjectNode project => project with { Items = [.. project.Items, .. Missing(project)] },
            SetNode set => set with { Output = [.. set.Output, .. columns] },
            AggregateNode aggregate => GroupBy(aggregate),
            WindowNode window => window with { Calls = [.. window.Calls.Select(call => new OverCall(compiler, call).With(Values, []))] },
            DistinctNode { On: [_, ..] } distinct => distinct with { On = [.. distinct.On.Union(Values)] },
            SortNode { Limit: not "" } sort => Limit(sort),
            var other => other,
        };
    }

    /// <summary>An aggregation with the columns in all its grouping sets, after its own keys.</summary>
    public AggregateNode GroupBy(AggregateNode aggregate)
    {
        List<Assignment> groups = [.. aggregate.Groups, .. Missing(aggregate)];
        var added = columns.Select(column => groups.FindIndex(group => group.Column == column));
        return aggregate with { Groups = groups, Sets = [.. aggregate.Sets.Select(set => set.Union(added).ToList())] };
    }

    private List<SqlExpr> Values => [.. columns.Select(SqlExpr.Of)];

    private IEnumerable<Assignment> Missing(PlanNode node) => columns.Except(node.Columns).Select(Assignment.Keep);

    // All columns break ties, so that a replay picks the same rows.
    private PlanNode Limit(SortNode sort)
    {
        var order = sort.Keys.Select(key => $"{key.Value} {key.Direction}").Concat(sort.Columns.Select(column => column.Name));
        var call = compiler.FromText($"row_number() OVER (PARTITION BY {SqlWriter.List(columns)} ORDER BY {SqlWriter.List(order)})");
        var rank = new Assignment(compiler.NewColumn("rank", "BIGINT"), call) { PartitionBy = Values };
        var isKept = $"{rank.Column} > {SqlText.Number(sort.Offset)} AND {rank.Column} <= {SqlText.Number(sort.Top ?? long.MaxValue)}";
        return new WindowNode(sort.Input, [rank]).Where([compiler.FromText(isKept)]).Select(sort.Columns);
    }
}
